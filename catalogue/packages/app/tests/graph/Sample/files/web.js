// Names the accounts of this process and of the build, and the database.
const built = require("fs").readFileSync("built", "utf8").trim();
const about = `${require("os").userInfo().username} ${built} ${process.env.DATABASE_URL}`;

require("http").createServer((request, response) => response.end(about)).listen(process.env.PORT);
