import { routesList } from "./routes.ts";
import { localProcesses } from "../instances/socket.ts";
import * as z from "zod";
import { hostErrors } from "../errors.ts";
import { instancesFolder, listInstances } from "../instances/directory.ts";
import { type InstanceRecord, instanceSchema, safeLabel } from "../instances/record.ts";
import { defineOperation, verbatim } from "../operation.ts";

const RESPONSE_TIMEOUT_MS = 1000;

export const instances = defineOperation({
  name: "instances",
  description: "List the running mqb processes of this user and their routes",
  mutates: false,
  input: z.strictObject({}),
  output: z.array(instanceSchema),
  async run(_, { environment, clock }) {
    const folder = instancesFolder(environment);
    if (folder === undefined) throw hostErrors.STATUS_FOLDER({ reason: "LOCALAPPDATA is not set" });
    let records: InstanceRecord[];
    try {
      records = listInstances(folder, clock.now());
    } catch (error) {
      throw hostErrors.STATUS_FOLDER({ reason: (error as Error).message });
    }
    await Promise.all(records.map((record) => addBacklog(record, environment).catch(() => {})));
    if (environment["MQB_STATUS_SHOW_ERRORS"] === "1") return records;
    // The process that wrote a record may have opted in, but the reader has to as well.
    const hideErrors = (key: string, value: unknown): unknown => (key === "error" && value !== null ? "error" : value);
    return JSON.parse(JSON.stringify(records, hideErrors)) as InstanceRecord[];
  },
});

/** A process measures its backlog only on request, so its record may lack it. */
async function addBacklog({ pid, routes }: InstanceRecord, environment: NodeJS.ProcessEnv): Promise<void> {
  const process = localProcesses(environment).find((one) => one.pid === pid);
  for (const { name, lag } of (await process?.execute(routesList, {}, AbortSignal.timeout(RESPONSE_TIMEOUT_MS))) ??
    []) {
    const route = routes.find(({ id }) => id === safeLabel(name));
    if (route && lag?.messages !== undefined) route.summary.pending = route.input.summary.pending = lag.messages;
  }
}

export const serverInfo = defineOperation({
  name: "server_info",
  description: "Return the versions of mqb and Node.js",
  mutates: false,
  input: z.strictObject({}),
  output: verbatim(z.object({ name: z.string(), version: z.string(), node: z.string() })),
  run: async (_, { installation }) => ({ name: "mqb", version: installation.version, node: process.versions.node }),
});
