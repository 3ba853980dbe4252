// A Bull worker. With arguments, it enqueues a round of jobs instead: bull_jobs.js ROUND COUNT.
const {setTimeout} = require("node:timers/promises");
const Queue = require("bull");

const [round, count] = process.argv.slice(2);
const queue = new Queue("jobs", process.env.REDIS_URL);
queue.on("error", (error) => console.error(error));

async function enqueue() {
  await queue.add({name: `${round} delayed`}, {delay: 2000});
  await queue.add({name: `${round} retried`}, {attempts: 2, backoff: 1000});
  for (let job = 0; job < count; job++) // A priority makes Bull insert the job inside its list.
    await queue.add({name: `${round} ${job}`}, {priority: job % 3});
  await queue.close();
}

async function work(job) {
  if (job.data.name.endsWith("retried") && job.attemptsMade === 0)
    throw new Error("the first attempt fails");
  await setTimeout(100);
  await queue.client.rpush("bull:done", job.data.name);
}

if (round)
  enqueue();
else
  queue.process(2, work);
