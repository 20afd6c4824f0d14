// Usage: tsx --conditions=@mqb/source scripts/random-pipelines.ts [N [SEED]]
// Runs N random pipelines with injected failures, and checks the outcome of every message.
import { runPipeline } from "../test/pipelines/run.ts";

const count = Number(process.argv[2] ?? 10_000);
const first = Number(process.argv[3] ?? 1);
const start = performance.now();
let failures = 0;
for (let seed = first; seed < first + count; seed++) {
  const { pipeline, problems } = await runPipeline(seed);
  if (problems.length === 0) continue;
  failures += 1;
  console.log(`seed ${seed}: ${problems.join("; ")}\n  ${JSON.stringify(pipeline)}`);
}
console.log({ count, first, failures, seconds: Math.round((performance.now() - start) / 1000) });
process.exitCode = failures > 0 ? 1 : 0;
