import { randomUUID } from "node:crypto";
import { mkdir, open, readdir, readFile, rename, rm, unlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const FILES_IN_FLIGHT = 32;
const directoryOf = (name) => join(tmpdir(), name);

function* inGroups(items) {
  for (let start = 0; start < items.length; start += FILES_IN_FLIGHT) yield items.slice(start, start + FILES_IN_FLIGHT);
}

/** @type {import("../brokers.mjs").Adapter} */
export default {
  messages: 8000,
  async create(name) {
    const path = directoryOf(name);
    await mkdir(path);
    return { input: { dir_spool: { path } }, output: { dir_spool: { path } } };
  },
  remove: (name) => rm(directoryOf(name), { recursive: true, force: true, maxRetries: 3 }),
  async write(name, batches) {
    const directory = await open(directoryOf(name));
    let sequence = 0;
    const stage = async (payload) => {
      const chunk = join(directoryOf(name), String(sequence++).padStart(9, "0"));
      await writeFile(`${chunk}.json.tmp`, `{"message_id":"${randomUUID()}","metadata":{}}`, { flush: true });
      await writeFile(`${chunk}.bin.tmp`, payload, { flush: true });
      return [`${chunk}.json`, `${chunk}.bin`];
    };
    for (const batch of batches) {
      for (const group of inGroups(batch)) {
        for (const path of (await Promise.all(group.map(stage))).flat()) await rename(`${path}.tmp`, path);
      }
      await directory.sync();
    }
    await directory.close();
  },
  async read(name, store) {
    for (;;) {
      const files = (await readdir(directoryOf(name))).filter((file) => file.endsWith(".bin")).sort();
      for (const chunks of inGroups(files.map((file) => join(directoryOf(name), file.slice(0, -4))))) {
        await Promise.all(chunks.map(async (chunk) => JSON.parse(await readFile(`${chunk}.json`, "utf8"))));
        store(await Promise.all(chunks.map((chunk) => readFile(`${chunk}.bin`))));
        await Promise.all(chunks.map((chunk) => unlink(`${chunk}.bin`).then(() => unlink(`${chunk}.json`))));
      }
      if (files.length === 0) await sleep(100);
    }
  },
};
