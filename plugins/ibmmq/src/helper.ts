// The entry point of the helper process.
import { createRequire } from "node:module";
import type { Mqi } from "./mqi.ts";
import { createServer, type Request } from "./protocol.ts";

const require = createRequire(import.meta.url);
const serve = createServer(() => require("ibmmq") as Mqi);

// These signals reach the whole process group, but the parent still has to commit the batches in flight.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => {});
process.on("message", (request: Request) => process.send!(serve(request), () => {}));
process.on("disconnect", () => {
  serve({ method: "close", args: [] });
  process.exit();
});
