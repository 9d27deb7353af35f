require("express")().all("/", (_, page) => page.send("VERSION")).listen(process.env.PORT);
