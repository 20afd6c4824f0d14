// A child process that increments a counter in a file store, and prints each value after it is written.
import { systemClock } from "@mqb/core/plugin";
import { fileStore } from "@mqb/state";

const [path, name] = process.argv.slice(2);
const store = await fileStore.open(`file://${path}`, { clock: systemClock, baseDir: process.cwd() });
const [before] = await store.getMany([name]);
for (let n = before ? Number(Buffer.from(before.value).toString()) + 1 : 1; ; n++) {
  // Many entries, so that a write takes long enough to be interrupted.
  const filler = Array.from({ length: 200 }, (_, i) => ({
    key: `${name} ${i}`,
    value: Buffer.from(`${n} `.repeat(50)),
  }));
  await store.putMany([...filler, { key: name, value: Buffer.from(String(n)) }]);
  process.stdout.write(`${n}\n`);
}
