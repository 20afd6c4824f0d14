import { batchStage, defineMiddleware, Diagnostics, field, integer } from "@mqb/sdk";
import { withComputedFields } from "@mqb/sdk/tables";
import { SOURCE_PART } from "@mqb/sdk/unstable";
import * as z from "zod";
import { NEEDS_JSON } from "./config.ts";
import { stepsOf } from "./split/part-writer.ts";
import { SplitStage } from "./split/stage.ts";

const DEFAULT_MAX_PARTS = 100_000;

const splitSchema = z
  .strictObject({
    path: field(z.string(), "$", {
      description: "The array. `$` is the whole payload.",
      examples: ["items", "order.lines"],
    }),
    keep_parent: field(z.boolean(), false, {
      description: "Each part is the whole payload with one item in place of the array, instead of only the item.",
    }),
    rows_only: field(z.boolean(), false, {
      description:
        "Split only a payload that is an array of objects or several JSON lines, and pass any other unchanged. A copy from a listener or broker into a table, a collection, an index, CSV or Parquet does this by itself.",
    }),
    max_parts: field(integer(1, 2 ** 32 - 1), DEFAULT_MAX_PARTS, {
      description: "A message with more items is rejected.",
    }),
  })
  .meta({
    "x-mqb-order": NEEDS_JSON,
  });

/** The `split` options as a user writes them. */
export type SplitConfig = z.input<typeof splitSchema>;
type Settings = z.output<typeof splitSchema>;

export const split = defineMiddleware<Settings>({
  description: "Creates one message per item of a JSON array. The source is acknowledged after the last part",
  commands: {
    role: "split",
    examples: [
      {
        description: "Write each item of an array as a record",
        command: "mqb copy orders.jsonl 'items.jsonl|split?path=items'",
      },
    ],
  },
  schema: splitSchema,
  readOnly: true,
  unsafeBufferReuse: true,
  ...batchStage((settings: Settings, context) => new SplitStage(settings, context)),
  effects: ({ rows_only: rowsOnly }) => ({
    changeHazard: rowsOnly
      ? undefined
      : {
          reason: "creates several rows from one change, and no later change would delete them",
          remedy: "store the array, and expand it in the target",
        },
    writes: {
      payload: ["payload"],
      "metadata:mqb.split.index": ["payload"],
      "metadata:mqb.split.count": ["payload"],
      "metadata:mqb.split.parent_id": ["id"],
      [`metadata:${SOURCE_PART}`]: ["payload"],
    },
  }),
  describe(table, { path, keep_parent, rows_only }) {
    if (rows_only) return table;
    const [name] = stepsOf(path);
    if (!keep_parent || typeof name !== "string") return undefined;
    // The parts of a row share its key.
    return { ...withComputedFields(table, [name]), primaryKey: [], uniqueKeys: undefined };
  },
  check({ path, keep_parent, rows_only }) {
    const report = new Diagnostics();
    if ((stepsOf(path).length > 0 || keep_parent) && rows_only)
      report.error("rows_only", "rows_only cannot be combined with path or keep_parent");
    return report.all;
  },
});
