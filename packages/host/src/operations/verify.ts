import { endpointFromUri, namesInUri, parseUri, uriSecrets } from "@mqb/config";
import * as z from "zod";
import { defineOperation } from "../operation.ts";
import { discoverPlugins } from "../plugins/discover.ts";
import { loadRegistry } from "../plugins/load.ts";

const TABLES_PARAMETER = /(?<=[?&])tables=([^&|]*)&?/g;

export const verify = defineOperation({
  name: "verify",
  description: "Compare the rows of SQL tables with their copies in another database",
  mutates: false,
  privileged: true,
  input: z.strictObject({
    source: z.string().describe("A database URI with `table=NAME` or `tables=PATTERN`. Default: all tables"),
    target: z.string().describe("A database URI. Without `table`, tables have the names that a mirror gives them"),
    examples: z.int().min(0).max(10_000).default(10).describe("The number of differing rows to list per table"),
  }),
  output: z.object({
    equal: z.boolean(),
    tables: z.array(
      z.object({
        source: z.string(),
        target: z.string(),
        equal: z.boolean(),
        target_exists: z.boolean(),
        source_rows: z.number(),
        target_rows: z.number(),
        missing: z.number().describe("Rows that are only in the source"),
        extra: z.number().describe("Rows that are only in the target"),
        changed: z.number(),
        missing_columns: z.array(z.string()).describe("Columns that the target lacks; they are compared as NULL"),
        examples: z.array(
          z.object({ kind: z.enum(["missing", "extra", "changed"]), key: z.string(), columns: z.array(z.string()) }),
        ),
      }),
    ),
  }),
  async run(input, context) {
    const { environment, redactor, cwd: baseDir, signal } = context;
    redactor.learn([input.source, input.target]);
    redactor.addLater(() => uriSecrets(`${input.source} ${input.target}`, environment));
    // Only CDC endpoints have this option, but any database URI may use it here.
    const patterns = Array.from(input.source.matchAll(TABLES_PARAMETER), ([, list]) => decodeURIComponent(list!));
    const uris = [input.source.replace(TABLES_PARAMETER, "").replace(/[?&]$/, ""), input.target];
    const names = uris.map((uri) => namesInUri(parseUri(uri, "input", environment), "input"));
    const registry = await loadRegistry(discoverPlugins(context), ...names);
    const endpoints = uris.map((uri) => endpointFromUri(uri, "input", registry, environment));
    redactor.learn(endpoints);
    const [source = {}, target = {}] = endpoints.map(
      (endpoint) => Object.values(endpoint)[0] as Record<string, unknown>,
    );
    const { verifyTables } = await import("@mqb/sql");
    const reports = await verifyTables({
      source,
      target,
      tables: patterns.length > 0 ? patterns.flatMap(splitList) : undefined,
      maxExamples: input.examples,
      service: registry.service,
      log: context.createLogger({ stdoutInUse: true }),
      baseDir,
      signal,
    });
    const tables = reports.map(({ targetExists, sourceRows, targetRows, missingColumns, ...report }) => ({
      ...report,
      equal: targetExists && report.missing + report.extra + report.changed === 0,
      target_exists: targetExists,
      source_rows: sourceRows,
      target_rows: targetRows,
      missing_columns: missingColumns,
    }));
    return { equal: tables.every(({ equal }) => equal), tables };
  },
});

/** A list in a URI is either comma-separated or a JSON array. */
function splitList(list: string): string[] {
  return list.startsWith("[") ? z.array(z.string()).parse(JSON.parse(list)) : list.split(",");
}
