#!/usr/bin/env node
import("./process.ts")
  .then(({ runProcess }) => runProcess(process.argv.slice(2)))
  .catch((error: unknown) => {
    process.stderr.write(`error: mqb could not start: ${error instanceof Error ? error.message : String(error)}\n`);
    process.exit(1);
  });
