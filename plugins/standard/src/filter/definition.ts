import {
  batchStage,
  defineMiddleware,
  field,
  type MessageBatch,
  type OpenContext,
  type Predicate,
  type Stage,
  type StageResult,
} from "@mqb/sdk";
import type {} from "@mqb/sdk/unstable";
import * as z from "zod";
import { errors } from "../errors.ts";
import { MissingFields } from "../missing-fields.ts";
import { withShorthand } from "../shorthand.ts";
import { refilling } from "./refill.ts";

const filterObject = z
  .strictObject({
    expression: z
      .string()
      .min(1, { error: "expected an expression" })
      .meta({
        description: "True for the messages to keep. Reads payload fields by name and metadata as `meta.<key>`.",
        examples: ["amount > 100", 'order.status == "open" and meta.kind == "a"'],
      }),
    on_error: field(z.enum(["fail", "drop"]), "fail", {
      description:
        "Action when the expression cannot be evaluated: `fail` leaves the message at the source and stops the route, `drop` logs and drops it. An empty payload does not match.",
    }),
  })
  .meta({
    "x-mqb-order": [
      {
        side: "output",
        others: ["encryption", "compression", "pack"],
        handles: "before",
        consequence: "an expression that reads payload fields sees the encoded payload",
        level: "note",
      },
      {
        side: "input",
        others: ["encryption", "compression", "unpack"],
        handles: "after",
        consequence: "an expression that reads payload fields sees the payload before it is decoded",
        level: "note",
      },
    ],
  });

export const filterSchema = withShorthand(filterObject, "expression", "the expression alone");

/** Filter configuration: an expression, or an object with options. */
export type FilterConfig = string | z.input<typeof filterObject>;
export type FilterSettings = z.output<typeof filterObject>;

const stage = batchStage((settings: FilterSettings, context) => new MessageFilter(settings, context));

export const filter = defineMiddleware({
  description: "Keeps only the messages for which an expression is true",
  schema: filterSchema,
  readOnly: true,
  effects: ({ expression }, context) => ({ selectsBy: context.expressions().reads(expression) }),
  preservesPayload: true,
  unsafeBufferReuse: true,
  input: (inner, settings, context) => refilling(inner, context, (source) => stage.input(source, settings, context)),
  output: stage.output,
  check(settings, context) {
    context.expressions().predicate(settings.expression);
    return [];
  },
});

/** A compiled filter expression and its error policy. */
class MessageFilter implements Stage {
  readonly unsafeRunsEarly = true;
  private readonly predicate: Predicate;
  private readonly missing: MissingFields;
  private readonly settings: FilterSettings;
  private readonly context: OpenContext;
  private hasReported = false;

  /** @throws If the expression does not compile. */
  constructor(settings: FilterSettings, context: OpenContext) {
    this.predicate = context.expressions().predicate(settings.expression);
    this.missing = new MissingFields(this.predicate);
    this.settings = settings;
    this.context = context;
  }

  process(batch: MessageBatch): StageResult {
    const { matched, failed = [] } = this.predicate.test(batch);
    this.missing.record(batch, matched.length);
    if (!this.context.draining && this.missing.hasFullSample) this.reportMissingFields();
    if (matched.length === batch.length) return { batch };
    const { expression, on_error: onError } = this.settings;
    const rejected = failed.map(({ index, error: cause }) => {
      const error = errors.FILTER_FAILED({ expression }, { cause, ...(onError === "fail" && { onError }) });
      return { index, error, onError };
    });
    return { batch: batch.select(matched), origins: matched, rejected };
  }

  close(): void {
    if (this.context.draining) this.reportMissingFields();
  }

  /** Warns once about fields that no sampled message has: at the end of a drain, or else when the sample is full. */
  private reportMissingFields(): void {
    const reason = this.hasReported ? undefined : this.missing.explain();
    this.hasReported = true;
    if (reason === undefined) return;
    const { log, route } = this.context;
    log.warn(`the filter ${reason}`, { route, expression: this.settings.expression });
  }
}
