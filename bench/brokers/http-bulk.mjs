import { setTimeout } from "node:timers/promises";
import { regroup } from "../regroup.mjs";

const url = process.env.MQB_TEST_MEILISEARCH_URL ?? "http://127.0.0.1:27700";
const key = process.env.MQB_TEST_MEILISEARCH_KEY ?? "test-password-0123456";
const BATCH_SIZE = 50_000;
const NEWLINE = Buffer.from("\n");

async function call(method, path, body, type = "application/json") {
  const headers = { authorization: `Bearer ${key}`, "content-type": type };
  const response = await fetch(url + path, { method, headers, body });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

async function task(...request) {
  const { taskUid } = await call(...request);
  for (;;) {
    await setTimeout(10);
    const { status, error } = await call("GET", `/tasks/${taskUid}`);
    if (error) throw new Error(error.message);
    if (status === "succeeded") return;
  }
}

/** @type {import("../brokers.mjs").Adapter} */
export default {
  messages: 350_000,
  async create(index) {
    await task("POST", "/indexes", JSON.stringify({ uid: index, primaryKey: "id" }));
    const meilisearch = { url, api_key: key, index, primary_key: "id" };
    return { input: { meilisearch }, output: { meilisearch } };
  },
  remove: (index) => task("DELETE", `/indexes/${index}`),
  async write(index, batches) {
    for (const batch of regroup(batches, BATCH_SIZE)) {
      const body = Buffer.concat(batch.flatMap((payload) => [payload, NEWLINE]));
      await task("POST", `/indexes/${index}/documents`, body, "application/x-ndjson");
    }
  },
  async read(index, store) {
    for (let offset = 0; ; ) {
      const { results } = await call("GET", `/indexes/${index}/documents?offset=${offset}&limit=4096`);
      if (results.length === 0) await setTimeout(100);
      else store(results.map((document) => Buffer.from(JSON.stringify(document))));
      offset += results.length;
    }
  },
};
