import type { EndpointConfig } from "@mqb/sdk";
import { integer } from "@mqb/sdk";
import * as z from "zod";

const PERCENT = /^(100|[0-9]{1,2})(\.[0-9]+)?%$/;

const fields = z.strictObject({
  endpoint: z
    .unknown()
    .refine((value) => value !== undefined, { error: "expected an endpoint" })
    .meta({
      description: "The output that receives permanently failed messages. It can have its own middlewares.",
      examples: [{ file: { path: "dead-letters.jsonl" } }],
      "x-mqb-endpoint": "output",
    }),
  keep_credentials: z.boolean().nullish().meta({
    description:
      "Store metadata such as `authorization` and `?access_token=` in the dead letter. Set it if a replay needs them.",
    default: false,
  }),
  stop_window: integer(1)
    .nullish()
    .meta({ description: "The number of recent messages that `stop_threshold` applies to.", examples: [100] }),
  stop_threshold: z
    .union([
      integer(0),
      z.string().regex(PERCENT, { error: "expected a number of messages, or a percentage such as 20%" }),
    ])
    .nullish()
    .meta({
      description:
        "Fail the route when more than this number or percentage of the last `stop_window` messages were dead-lettered.",
      examples: [20, "20%"],
    }),
  stop_after: integer(0)
    .nullish()
    .meta({
      description: "Fail the route when more than this number of messages were dead-lettered since it started.",
      examples: [1000],
    }),
});

export const dlqSchema = fields
  .superRefine((config, context) => {
    const { stop_window: window } = config;
    const threshold = thresholdOf(config);
    const reject = (at: string, message: string) => context.addIssue({ code: "custom", path: [at], message });
    if (window == null && threshold != null) reject("stop_window", "`stop_threshold` requires `stop_window`");
    if (window != null && threshold == null) reject("stop_threshold", "`stop_window` requires `stop_threshold`");
    if (window != null && threshold != null && threshold >= window) {
      reject(
        "stop_threshold",
        `${threshold} of ${window} messages can never be exceeded; it must be below \`stop_window\``,
      );
    }
  })
  .meta({
    "x-mqb-order": [
      {
        side: "output",
        others: ["transform", "lookup", "aggregate", "timeout", "encryption", "compression", "pack"],
        handles: "before",
        consequence: "the messages that it rejects are not dead-lettered",
      },
    ],
  });

export interface DlqConfig {
  readonly endpoint: EndpointConfig<"output"> | null;
  readonly keep_credentials?: boolean | null;
  readonly stop_window?: number | null;
  readonly stop_threshold?: number | string | null;
  readonly stop_after?: number | null;
}

export type DlqSettings = z.output<typeof dlqSchema>;

/** `stop_threshold` as a number of messages, or `undefined` if it is not set. */
export function thresholdOf({
  stop_window: window,
  stop_threshold: threshold,
}: Pick<z.output<typeof fields>, "stop_window" | "stop_threshold">): number | undefined {
  if (typeof threshold !== "string") return threshold ?? undefined;
  return Math.floor(((window ?? 0) * Number.parseFloat(threshold)) / 100);
}
