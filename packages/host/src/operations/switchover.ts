import { createBridge, type Registry, type RoutePlan } from "@mqb/core";
import { describeError, type Logger } from "@mqb/core/plugin";
import * as z from "zod";
import {
  asDrain,
  availablePlugins,
  errorsOf,
  invalidConfiguration,
  loadRunnable,
  selectRoutes,
} from "../configuration/load.ts";
import { hostErrors } from "../errors.ts";
import { defineOperation, type OperationContext } from "../operation.ts";
import { loadCommand } from "../plugins/optional-command.ts";
import { runToEnd } from "./copy/copy.ts";
import { prepareCopy } from "./copy/prepare.ts";
import { tableReport, toTableReport } from "./verify.ts";

const input = z.strictObject({
  route: z.string().optional().describe("The mirror's route in the configuration"),
  source: z.string().optional().describe("Instead of `route`: the source URI of the mirror's copy"),
  target: z.string().optional().describe("The target URI of that copy"),
  quiet_secs: z.int().min(0).max(86_400).default(3).describe("How long the source must be unchanged beforehand"),
  allow_incomplete: z.boolean().default(false).describe("Switch over although the target lacks parts of the schema"),
});

export const switchover = defineOperation({
  name: "switchover",
  description: "End a database mirror: catch up, verify the target, advance its sequences and remove the mirror",
  mutates: true,
  privileged: true,
  input,
  output: z.object({
    outcome: z
      .enum(["switched", "resumed", "refused"])
      .describe("`resumed`: an earlier call has switched over, and this one completed the removal of the mirror"),
    problems: z.array(z.string()).describe("The reasons for a refusal"),
    statements: z.array(z.string()).describe("SQL that adds the missing parts of the schema to the target"),
    tables: z.array(tableReport),
    foreign_keys: z.number().describe("The number of foreign keys that were checked"),
    counters: z.array(z.object({ name: z.string(), next: z.string() })).describe("The sequences that were advanced"),
    removed: z.array(z.string()),
    notes: z.array(z.string()).describe("What the mirror did not carry"),
  }),
  async run(selection, context) {
    const configuredPlugins = selection.route === undefined ? undefined : availablePlugins;
    const switchOver = await loadCommand("switchover", context, configuredPlugins);
    const mirror = await selectMirror(selection, context);
    const { plan, registry } = mirror;
    const steps = [...plan.input.middlewares, ...plan.output.middlewares];
    const filter = steps.find(({ effects }) => effects?.selectsRows && effects.selectsBy?.includes("payload"));
    if (filter) throw hostErrors.FILTERED_MIRROR({ command: "switchover", step: filter.name });

    const log = context.createLogger({ stdoutInUse: true });
    const { tables, foreignKeys, ...report } = await switchOver({
      ...context.bridgeOptions,
      source: plan.input.config as Record<string, unknown>,
      target: plan.output.config as Record<string, unknown>,
      route: plan.name,
      openStore: createBridge({ ...context.bridgeOptions, registry }).openStore,
      service: registry.service,
      signal: context.signal,
      log,
      quietMs: selection.quiet_secs * 1000,
      allowIncomplete: selection.allow_incomplete,
      catchUp: () => catchUp(mirror, log, context),
    });
    return { ...report, tables: tables.map(toTableReport), foreign_keys: foreignKeys };
  },
});

interface Mirror {
  readonly registry: Registry;
  readonly plan: RoutePlan;
  readonly config: unknown;
}

async function selectMirror(
  { route, source, target }: z.output<typeof input>,
  context: OperationContext,
): Promise<Mirror> {
  if (route === undefined && source !== undefined && target !== undefined)
    return prepareCopy({ source, target }, context);
  if (route === undefined || source !== undefined || target !== undefined)
    throw hostErrors.INVALID_INPUT({ message: "specify either --route NAME or SOURCE TARGET" });
  const loaded = await loadRunnable(context);
  const selected = selectRoutes(loaded, [route])[0]!;
  if (!selected.plan) throw invalidConfiguration(loaded.name, errorsOf(selected));
  return { registry: loaded.registry, plan: selected.plan, config: selected.config };
}

async function catchUp({ registry, plan, config }: Mirror, log: Logger, context: OperationContext): Promise<void> {
  // The failure is thrown, so logging it as an error would report it twice.
  const bridge = createBridge({ ...context.bridgeOptions, registry, log: { ...log, error: log.info } });
  const draining: unknown = asDrain(config);
  const route = bridge.route(plan.name, draining, { failIfStuck: true });
  const { outcome, error } = await runToEnd(route, undefined, context);
  context.signal.throwIfAborted();
  if (outcome !== "completed")
    throw new Error(`the mirror cannot catch up, so it was not switched over: ${describeError(error)}`, {
      cause: error,
    });
}
