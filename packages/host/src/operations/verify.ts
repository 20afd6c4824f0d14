import { endpointFromUri, namesInUri, parseUri, uriSecrets } from "@mqb/config";
import type { Registry } from "@mqb/core";
import { systemClock } from "@mqb/core/plugin";
import * as z from "zod";
import { environmentOfUris } from "../configuration/references.ts";
import { hostErrors } from "../errors.ts";
import { defineOperation, type OperationContext } from "../operation.ts";
import { discoverPlugins } from "../plugins/discover.ts";
import { loadRegistry } from "../plugins/load.ts";
import { loadCommand } from "../plugins/optional-command.ts";
import type { TableReport } from "../plugins/verifier.ts";

const TABLES_PARAMETER = /(?<=[?&])tables=([^&|]*)&?/g;

const tableReport = z.object({
  source: z.string(),
  target: z.string(),
  equal: z.boolean(),
  target_exists: z.boolean(),
  source_rows: z.number(),
  target_rows: z.number(),
  missing: z.number().describe("Rows that are only in the source"),
  extra: z.number().describe("Rows that are only in the target"),
  changed: z.number(),
  missing_columns: z.array(z.string()).describe("Columns that the target lacks"),
  missing_generated_columns: z.array(z.string()).describe("Generated columns that the target lacks; no difference"),
  examples: z.array(
    z.object({ kind: z.enum(["missing", "extra", "changed"]), key: z.string(), columns: z.array(z.string()) }),
  ),
  skip_reason: z.string().optional().describe("Why a mirror does not carry this table"),
  repair: z.enum(["requested", "no_mirror"]).optional().describe("Whether a mirror was asked to copy the table again"),
});

function toTableReport(report: TableReport): z.input<typeof tableReport> {
  return {
    ...report,
    target_exists: report.targetExists,
    source_rows: report.sourceRows,
    target_rows: report.targetRows,
    missing_columns: report.missingColumns,
    missing_generated_columns: report.missingGeneratedColumns,
    skip_reason: report.skipReason,
  };
}

const verifyInput = z.strictObject({
  source: z.string().describe("A database URI with `table=NAME` or `tables=PATTERN`. Default: all tables"),
  target: z.string().describe("A database URI. Without `table`, tables have the names that a mirror gives them"),
  examples: z.int().min(0).max(10_000).default(10).describe("The number of differing rows to list per table"),
});
const output = z.object({ equal: z.boolean(), tables: z.array(tableReport) });

export const verify = defineOperation({
  name: "verify",
  description: "Compare the rows of tables with their copies in another database",
  mutates: false,
  privileged: true,
  input: verifyInput,
  output,
  run: (input, context) => compare(input, false, context),
});

export const verifyRepair = defineOperation({
  name: "verify_repair",
  description: "Compare SQL tables with their copies, and have their mirror copy those that differ again",
  mutates: true,
  privileged: true,
  input: verifyInput,
  output,
  run: (input, context) => compare(input, true, context),
});

async function compare(input: z.output<typeof verifyInput>, repair: boolean, context: OperationContext) {
  const verifyTables = await loadCommand("verify", context);
  const { redactor, cwd: baseDir, signal } = context;
  redactor.learn([input.source, input.target]);
  redactor.addLater(() => uriSecrets(`${input.source} ${input.target}`, context.environment));
  const environment = environmentOfUris({ source: input.source, target: input.target }, context);
  // Only CDC endpoints have this option, but any database URI may use it here.
  const patterns = Array.from(input.source.matchAll(TABLES_PARAMETER), ([, list]) => decodeURIComponent(list!));
  const uris = [input.source.replace(TABLES_PARAMETER, "").replace(/[?&]$/, ""), input.target];
  // The target may have the options and middlewares of the copy that wrote it.
  const sides = ["input", "output"] as const;
  const names = sides.map((side, i) => namesInUri(parseUri(uris[i]!, side, environment), side));
  const registry = await loadRegistry(discoverPlugins(context), ...names);
  const endpoints = sides.map((side, i) => endpointFromUri(uris[i]!, side, registry, environment));
  redactor.learn(endpoints);
  const step = selectingStep(endpoints, registry);
  if (step !== undefined) throw hostErrors.FILTERED_MIRROR({ step });

  const [source = {}, target = {}] = endpoints.map((endpoint) => Object.values(endpoint)[0] as Record<string, unknown>);
  const log = context.createLogger({ stdoutInUse: true });
  const reports = await verifyTables({
    source,
    target,
    openReader(path) {
      const [[name = ""] = []] = Object.entries(endpoints[path === "source" ? 0 : 1]!);
      const options = { path, signal, log, baseDir, clock: systemClock };
      return registry.endpoint(name)?.definition.commands?.openTables?.(path === "source" ? source : target, options);
    },
    tables: patterns.length > 0 ? patterns.flatMap(splitList) : undefined,
    maxExamples: input.examples,
    service: registry.service,
    log,
    baseDir,
    signal,
    repair,
    assertWritable: context.bridgeOptions.assertWritable,
  });
  return { equal: reports.every(({ equal }) => equal), tables: reports.map(toTableReport) };
}

/** The name of a step in these endpoints that selects messages. Only such a step has an `identity`. */
function selectingStep(endpoints: readonly Record<string, unknown>[], registry: Registry): string | undefined {
  const steps = endpoints.flatMap(({ middlewares }) => (Array.isArray(middlewares) ? middlewares : []));
  return steps.flatMap(Object.keys).find((name) => registry.middleware(name)?.definition.commands?.identity);
}

/** A list in a URI is either comma-separated or a JSON array. */
function splitList(list: string): string[] {
  return list.startsWith("[") ? z.array(z.string()).parse(JSON.parse(list)) : list.split(",");
}
