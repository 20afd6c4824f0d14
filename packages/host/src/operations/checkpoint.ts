import { redactUri } from "@mqb/config";
import type { Registry, RoutePlan } from "@mqb/core";
import type { Checkpoint } from "@mqb/sdk";
import type { CheckpointValue } from "@mqb/sdk/commands";
import { rethrowFormatError } from "@mqb/sdk/unstable";
import * as z from "zod";
import { errorsOf, invalidConfiguration, loadRunnable, selectRoutes } from "../configuration/load.ts";
import type { HostContext } from "../context.ts";
import { hostErrors } from "../errors.ts";
import { workspaceOf } from "../instances/announce.ts";
import { instancesFolder, listInstances } from "../instances/directory.ts";
import type { InstanceRecord } from "../instances/record.ts";
import { defineOperation } from "../operation.ts";
import { prepareCopy } from "./copy/prepare.ts";
import { checkpointOf } from "./copy/resume.ts";

const selector = z.strictObject({
  route: z.string().optional().describe("A route of the configuration"),
  source: z.string().optional().describe("Instead of `route`: the source URI of a copy"),
  target: z.string().optional().describe("The target URI of a copy with `resume`"),
  filter: z.string().optional().describe("The filter of that copy"),
});
const force = z.boolean().default(false).describe("Proceed even if the route is running or has stored totals");
const output = z.object({ value: z.string().nullable(), source: z.string(), updated: z.string().nullable() });

export const checkpointShow = defineOperation({
  name: "checkpoint_show",
  description: "Return the stored position of a source",
  mutates: false,
  privileged: true,
  input: selector,
  output,
  run: (input, context) => withCheckpoint({ ...input, force: true }, context, (checkpoint) => checkpoint.read()),
});

export const checkpointReset = defineOperation({
  name: "checkpoint_reset",
  description: "Delete the stored position of a source and return its previous value",
  mutates: true,
  privileged: true,
  input: selector.extend({ force }),
  output,
  run: (input, context) =>
    withCheckpoint(input, context, async (checkpoint) => {
      const previous = await readBeforeChange(checkpoint);
      await checkpoint.clear();
      return previous;
    }),
});

export const checkpointSet = defineOperation({
  name: "checkpoint_set",
  description: "Set the stored position of a source",
  mutates: true,
  privileged: true,
  input: selector.extend({ force, value: z.string().describe("The position with its type, such as int:0") }),
  output,
  run: (input, context) =>
    withCheckpoint(input, context, async (checkpoint) => {
      await readBeforeChange(checkpoint);
      await checkpoint.write(input.value);
      return await checkpoint.read();
    }),
});

/** An invalid position can be replaced, but not one whose format this release does not know. */
async function readBeforeChange(checkpoint: Checkpoint): Promise<CheckpointValue | undefined> {
  try {
    return await checkpoint.read();
  } catch (error) {
    rethrowFormatError(error);
    return undefined;
  }
}

type Selection = z.output<typeof selector> & { readonly force: boolean };

async function withCheckpoint(
  selection: Selection,
  context: HostContext,
  action: (checkpoint: Checkpoint) => Promise<CheckpointValue | undefined>,
): Promise<z.input<typeof output>> {
  const { plan, registry, owner } = await resolveSelection(selection, context);
  const checkpoint = checkpointOf(plan, registry, context);
  if (!checkpoint) throw hostErrors.NO_CHECKPOINT({ source: plan.input.type, owner });
  try {
    const stored = await action(checkpoint);
    const updated = stored?.updatedAt === undefined ? null : new Date(stored.updatedAt).toISOString();
    return { value: stored?.value ?? null, source: checkpoint.source, updated };
  } finally {
    await checkpoint.close?.();
  }
}

async function resolveSelection(
  { route, source, target, filter, force }: Selection,
  context: HostContext,
): Promise<{ readonly plan: RoutePlan; readonly registry: Registry; readonly owner: string }> {
  if (source !== undefined && route === undefined) {
    // Without a target, the position is the one that the source stores by itself.
    const copy = target === undefined ? { target: "null:" } : { target, resume: true };
    const { plan, registry, redacted } = await prepareCopy({ source, filter, ...copy }, context);
    return { plan, registry, owner: `a copy of ${redacted.from}` };
  }
  if (route === undefined || source !== undefined)
    throw hostErrors.INVALID_INPUT({ message: "specify either --route NAME or SOURCE [TARGET]" });
  const loaded = await loadRunnable(context);
  const selected = selectRoutes(loaded, [route])[0]!;
  if (!selected.plan) throw invalidConfiguration(loaded.name, errorsOf(selected));
  const pid = force || loaded.file === undefined ? undefined : runningProcess(route, loaded.file, context);
  if (pid !== undefined) throw hostErrors.CHECKPOINT_IN_USE({ route, pid });
  if (!force) rejectStoredTotals(selected.plan, loaded.registry);
  return { plan: selected.plan, registry: loaded.registry, owner: `route ${route}` };
}

function rejectStoredTotals({ name: route, input }: RoutePlan, { service }: Registry): void {
  for (const { name: step, definition, config } of input.middlewares) {
    const url = definition.commands?.stores === "totals" && definition.commands.storeUrl?.(config, { route, service });
    if (url) throw hostErrors.CHECKPOINT_HAS_TOTALS({ route, step, store: redactUri(url) });
  }
}

function runningProcess(route: string, file: string, { environment, clock }: HostContext): number | undefined {
  const folder = instancesFolder(environment);
  const { workspace_id } = workspaceOf(file);
  const runsRoute = (instance: InstanceRecord): boolean =>
    instance.workspace_id === workspace_id &&
    instance.routes.some(({ label, summary }) => label === route && !summary.outcome);
  try {
    return folder === undefined ? undefined : listInstances(folder, clock.now()).find(runsRoute)?.pid;
  } catch {
    // A directory that this user does not own contains none of their processes.
    return undefined;
  }
}
