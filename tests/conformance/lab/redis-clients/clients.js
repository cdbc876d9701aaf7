// Writes with ioredis, and queues and processes jobs with BullMQ. Both get only an address and a password.
// Each event is a line of JSON, as in clients.py.
const { setTimeout: sleep } = require("node:timers/promises");
const { Queue, Worker } = require("bullmq");
const Redis = require("ioredis");

const connection = { host: process.env.HOST, port: Number(process.env.PORT), password: process.env.PASSWORD };
if (process.env.CA_FILE) connection.tls = {};

function report(client, event, value) {
  console.log(JSON.stringify({ client, event, value: String(value) }));
}

async function repeat(client, write) {
  for (let number = 0; ; number++) {
    try {
      await write(number);
      report(client, "done", number);
    } catch (error) {
      report(client, "error", error);
    }
    await sleep(100);
  }
}

const redis = new Redis(connection).on("error", (error) => report("ioredis", "error", error));
repeat("ioredis", (number) => redis.sadd("ioredis", number));

const queue = new Queue("jobs", { connection }).on("error", (error) => report("bullmq", "error", error));
const worker = new Worker("jobs", async (job) => report("bullmq-worker", "done", job.data.number), { connection });
worker.on("error", (error) => report("bullmq-worker", "error", error));
// Dashboards call getWorkers, which needs CLIENT LIST.
queue.getWorkers().then(() => repeat("bullmq", (number) => queue.add("note", { number })));
