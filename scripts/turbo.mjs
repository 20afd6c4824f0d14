// Runs `turbo run` with the given arguments, also on a fresh clone: it first installs pnpm and the dependencies.
import { bootstrap, tryRun } from "./bootstrap.mjs";

const status = tryRun("turbo", ["run", ...process.argv.slice(2)], bootstrap({ build: false }));
process.exitCode = status === 0 ? 0 : 1;
