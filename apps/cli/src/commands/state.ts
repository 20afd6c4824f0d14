import { type OutputOf, operations } from "@mqb/host";
import { Argument, Option } from "commander";
import { CONFIG_OPTIONS, defineCommand, JSON_OPTION } from "../command.ts";
import { EXIT } from "../exit.ts";
import { indent } from "../format.ts";
import type { Output } from "../output.ts";

interface CheckpointOptions {
  readonly route?: string;
  readonly filter?: string;
  readonly force?: true;
}

const FORCE = new Option("--force", "proceed even if the route is running or has stored totals");

const CHECKPOINT = {
  description:
    "A checkpoint is the stored position of a source: the offset of a file group, the cursor of a table or the position of a replication slot. Select it with --route, or with the source and target of `mqb copy --resume`. Use the broker's own tools for consumer group offsets.",
  arguments: [
    new Argument("[source]", "the source of a copy, or a source that stores its own position"),
    new Argument("[target]", "the target of that copy"),
  ],
  options: [
    ...CONFIG_OPTIONS,
    new Option("--route <name>", "a route of the configuration"),
    new Option("--filter <expr>", "the filter of the copy"),
    JSON_OPTION,
  ],
};

function selection([source, target]: readonly string[], { route, filter }: CheckpointOptions) {
  return { source, target, route, filter };
}

function renderCheckpoint({ value, source, updated }: OutputOf<typeof operations.checkpointShow>): string[] {
  return [`value:   ${value ?? "none"}`, `source:  ${source}`, ...(updated ? [`updated: ${updated}`] : [])];
}

export const checkpointShow = defineCommand<CheckpointOptions>({
  ...CHECKPOINT,
  name: "checkpoint show",
  summary: "Show the position of a source",
  examples: [
    "mqb checkpoint show --route orders",
    "mqb checkpoint show 'orders.jsonl?mode=group_subscribe&group_id=g'",
  ],
  async run({ args, options, host, output }) {
    output.print(await host.execute(operations.checkpointShow, selection(args, options)), renderCheckpoint);
  },
});

export const checkpointReset = defineCommand<CheckpointOptions>({
  ...CHECKPOINT,
  name: "checkpoint reset",
  summary: "Delete the position of a source and print its previous value",
  options: [...CHECKPOINT.options, FORCE],
  examples: ["mqb checkpoint reset --route orders"],
  async run({ args, options, host, output }) {
    const input = { ...selection(args, options), force: options.force };
    output.print(await host.execute(operations.checkpointReset, input), renderCheckpoint);
  },
});

export const checkpointSet = defineCommand<CheckpointOptions & { readonly value: string }>({
  ...CHECKPOINT,
  name: "checkpoint set",
  summary: "Set the position of a source",
  options: [
    ...CHECKPOINT.options,
    new Option("--value <value>", "the position, as `checkpoint show` prints it").makeOptionMandatory(),
    FORCE,
  ],
  examples: ["mqb checkpoint set --route orders --value int:0"],
  async run({ args, options, host, output }) {
    const input = { ...selection(args, options), force: options.force, value: options.value };
    output.print(await host.execute(operations.checkpointSet, input), renderCheckpoint);
  },
});

const STATE = {
  arguments: [new Argument("[path...]", "deduplication directories, checkpoint files or configurations")],
  options: [...CONFIG_OPTIONS, JSON_OPTION],
};

export const stateCheck = defineCommand({
  ...STATE,
  name: "state check",
  summary: "Verify the deduplication keys and checkpoints on disk",
  description: "Nothing is changed, and routes may be running. An incomplete write at the end of a file is harmless.",
  examples: ["mqb state check", "mqb state check /var/lib/mqb/dedup"],
  run: async ({ args, host, output }) =>
    report(await host.execute(operations.stateCheck, { paths: [...args] }), output),
});

export const stateRepair = defineCommand({
  ...STATE,
  name: "state repair",
  summary: "Repair damaged state on disk",
  description:
    "Stop the routes first. The readable content is written to a new file, and the original is kept as NAME.damaged. A lost key lets one duplicate through, and a lost checkpoint restarts its source from the beginning.",
  examples: ["mqb state repair /var/lib/mqb/dedup"],
  run: async ({ args, host, output }) =>
    report(await host.execute(operations.stateRepair, { paths: [...args] }), output),
});

function report(reports: OutputOf<typeof operations.stateCheck>, output: Output): number {
  const lines = reports.flatMap(({ path, state, details }) => [`${path}: ${state}`, ...indent(details)]);
  output.print(reports, () => (lines.length > 0 ? lines : ["no state on disk"]));
  return reports.some(({ state }) => state === "damaged") ? EXIT.failed : EXIT.ok;
}
