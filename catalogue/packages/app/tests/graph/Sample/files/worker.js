// Answers the task of the web process with its own account.
const web = process.argv[2];

async function work() {
  const task = await (await fetch(`${web}/task`)).text();
  const body = `${task} ${require("os").userInfo().username}`;
  await (await fetch(`${web}/result`, { method: "PUT", body })).text();
}

setInterval(() => work().catch((error) => console.error(error.message)), 500);
