import * as z from "zod";
import { defineOperation, verbatim } from "../operation.ts";

export const serverInfo = defineOperation({
  name: "server_info",
  description: "Return the versions of mqb and Node.js",
  mutates: false,
  input: z.strictObject({}),
  output: verbatim(z.object({ name: z.string(), version: z.string(), node: z.string() })),
  run: async (_, { installation }) => ({ name: "mqb", version: installation.version, node: process.versions.node }),
});
