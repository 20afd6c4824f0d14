// A child process that kills itself at its n-th file operation. Its writes turn a document into a log, append to it and compact it.
import fs from "node:fs/promises";
import { writeSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { systemClock } from "@mqb/core/plugin";
import { fileStore } from "@mqb/state";

const [path, fatalCall] = process.argv.slice(2);
const handle = await fs.open(import.meta.filename);
const prototype = Object.getPrototypeOf(handle);
await handle.close();

let calls = 0;
for (const [target, name] of [
  [prototype, "write"],
  [prototype, "sync"],
  [prototype, "datasync"],
  [fs, "rename"],
]) {
  const original = target[name];
  target[name] = async function (...args) {
    if (++calls !== Number(fatalCall)) return await original.apply(this, args);

    // Leave half of a write.
    if (name === "write") await original.call(this, args[0], args[1], args[2] >> 1, args[3]);
    process.kill(process.pid, "SIGKILL");
    await new Promise(() => {});
  };
}
syncBuiltinESMExports();

const store = await fileStore.open(path, { clock: systemClock, baseDir: process.cwd() });
for (let n = 1; n <= 3; n++) {
  const writes = ["a", "b"].map((key) => ({ key, value: Buffer.alloc(200_000, String(n)) }));
  await store.putMany(writes, { atomic: true });
  writeSync(1, `${n}\n`);
}
