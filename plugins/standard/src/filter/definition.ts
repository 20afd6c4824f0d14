import {
  ACK,
  batchStage,
  type Disposition,
  defineMiddleware,
  field,
  type MessageBatch,
  type MessageEffects,
  type MiddlewareContext,
  type OutputCapabilities,
  type Rejection,
  reject,
  type Stage,
  type StageResult,
  sessionKey,
} from "@mqb/sdk";
import { selectionTokens } from "@mqb/sdk/commands";
import { outputUpserts } from "@mqb/sdk/tables";
import {
  declareFieldUses,
  expressionsOf,
  FieldWatch,
  lenientField,
  type Predicate,
  withShorthand,
} from "@mqb/sdk/unstable";
import * as z from "zod";
import { errors } from "../errors.ts";
import { ChangeFilter } from "./changes.ts";
import { refilling } from "./refill.ts";

const filterObject = z
  .strictObject({
    expression: z
      .string()
      .min(1, { error: "expected an expression" })
      .meta({
        description:
          "True for the messages to keep. Reads payload fields by name and metadata as `meta.<key>`. Unlike in SQL, `x <> 5` is true if `x` is null or missing.",
        examples: ["amount > 100", 'order.status == "open" and meta.kind == "a"'],
        "x-mqb-expression": true,
      }),
    on_error: field(z.enum(["fail", "drop"]), "fail", {
      description:
        "Action when the expression cannot be evaluated: `fail` leaves the message at the source and stops the route, `drop` logs and drops it. An empty payload does not match.",
    }),
    lenient: lenientField,
    apply_changes: z.boolean().optional().meta({
      description:
        "Select the rows of a change stream instead of its events: deletes pass, and an update that does not match becomes a delete. Default: `true` in a short route or a copy, and before an output that applies changes.",
    }),
    unmatched: z.enum(["ack", "reject"]).optional().meta({
      description:
        "On an input: how the source settles the other messages. With `reject`, a `selective` queue keeps them. Default: `ack`.",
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

const filterSchema = withShorthand(filterObject, "expression", "the expression alone");

/** Filter configuration: an expression, or an object with options. */
export type FilterConfig = string | z.input<typeof filterObject>;
export type FilterSettings = z.output<typeof filterObject>;

const WARNED = sessionKey("cursor filter warning");

const stage = batchStage((settings: FilterSettings, context) => new MessageFilter(settings, context));

export const filter = defineMiddleware({
  description: "Keeps only the messages for which an expression is true",
  schema: filterSchema,
  readOnly: true,
  commands: {
    identity(config) {
      const tokens = selectionTokens((config as { readonly expression: string }).expression);
      // Unlike SQL, an expression has two spellings for a string and for `or`.
      return tokens?.map((token) => (token === "||" ? "or" : token.replace(/^'([^'"\\]*)'$/, '"$1"')));
    },
    examples: [
      {
        description: "Copy only the records that match",
        command: "mqb copy orders.jsonl large.jsonl --filter 'price > 100'",
      },
      {
        description: "Filter on the side of the target",
        command: "mqb copy orders.jsonl 'german.jsonl|filter?country == \"DE\"'",
      },
    ],
    copy: (written, { mayHaveChanges }) => ({
      lenient: true,
      ...(mayHaveChanges && { apply_changes: true }),
      ...(typeof written === "string" ? { expression: written } : Object(written)),
    }),
  },
  effects: (settings, context) => ({
    selectsBy: expressionsOf(context).reads(settings.expression, settings),
    selectsRows: selectsRows(settings),
    isPure: true,
  }),
  preservesPayload: true,
  unsafeBufferReuse: true,
  input: (inner, settings, context) => refilling(inner, context, (source) => stage.input(source, settings, context)),
  output: stage.output,
  check(settings, context) {
    expressionsOf(context).predicate(settings.expression, settings);
    return [];
  },
});

/** A compiled filter expression and its error policy. */
class MessageFilter implements Stage {
  readonly unsafeRunsEarly: boolean;
  readonly watch: FieldWatch;
  private readonly predicate: Predicate;
  private readonly settings: FilterSettings;
  private readonly changes: ChangeFilter | undefined;
  private readonly context: MiddlewareContext<unknown>;
  /** The input is a cursor whose rows can stop matching, and the filter has not omitted one yet. */
  private mayLeaveRows: boolean;

  /** @throws If the expression does not compile. */
  constructor(settings: FilterSettings, context: MiddlewareContext<unknown>) {
    this.predicate = expressionsOf(context).predicate(settings.expression, settings);
    this.watch = FieldWatch.of("the filter", this.predicate.references ?? [], context);
    declareFieldUses(context, { reads: this.predicate.references });
    this.settings = settings;
    this.changes = changeFilterOf(settings, this.predicate, context);
    this.context = context;
    this.mayLeaveRows =
      context.routeInput?.rereadsRows === true &&
      settings.apply_changes !== false &&
      expressionsOf(context).reads(settings.expression, settings).includes("payload");
    this.unsafeRunsEarly = !this.mayLeaveRows;
  }

  process(batch: MessageBatch): StageResult | Promise<StageResult> {
    const result = this.select(batch);
    if (!this.mayLeaveRows || result.batch.length === batch.length) return result;

    return this.warnAboutLeftRows().then(() => result);
  }

  /** A cursor delivers rows and not changes, so there is no delete to send for a row that stops matching. */
  private async warnAboutLeftRows(): Promise<void> {
    const { session, log } = this.context;
    this.mayLeaveRows = false;
    if (session.has(WARNED) || !(await outputUpserts(this.context))) return;

    session.set(WARNED, true);
    log.warn(
      `a cursor cannot delete rows, so the target keeps the old version of a row that stops matching the filter "${this.settings.expression}"; read a change stream instead, or set apply_changes: false on the filter if that is intended`,
    );
  }

  private select(batch: MessageBatch): StageResult {
    const matches = this.predicate.test(batch);
    const selection = this.changes?.select(batch, matches);
    if (!selection && matches.matched.length === batch.length) return { batch };

    const { expression, on_error: onError, unmatched } = this.settings;
    const { origins = matches.matched, failed = matches.failed ?? [], incomplete = [] } = selection ?? {};
    const rejected = failed.map(({ index, error: cause }): Rejection => {
      const error = errors.FILTER_FAILED(
        { expression },
        { cause, subject: "the filter", ...(onError === "fail" && { onError }) },
      );
      return { index, error, onError };
    });
    for (const { index, error } of incomplete) rejected.push({ index, error, onError });
    rejected.sort((left, right) => left.index - right.index);

    const result = { batch: selection?.batch ?? batch.select(origins), origins, rejected };
    if (unmatched !== "reject") return result;

    const omitted = reject(Object.assign(new Error("the message does not match the filter"), { retryable: false }));
    const taken = new Set([...origins, ...rejected.map(({ index }) => index)]);
    const settle = (given: Disposition, index: number) => (given === ACK && !taken.has(index) ? omitted : given);
    return {
      ...result,
      onCommit: (given) => Array.from({ length: batch.length }, (_, index) => settle(given?.[index] ?? ACK, index)),
      onCommitPart: (dispositions) => dispositions.map((given, index) => given && settle(given, index)),
    };
  }
}

function selectsRows({ apply_changes: applyChanges }: FilterSettings): MessageEffects["selectsRows"] {
  if (applyChanges === undefined) return "if-applied";
  return applyChanges ? "always" : undefined;
}

/** Returns `undefined` if the filter treats change events like other messages. */
function changeFilterOf(settings: FilterSettings, predicate: Predicate, context: MiddlewareContext<unknown>) {
  const { side, below, routeInput, routeOutput } = context;
  const target = side === "output" ? (below as OutputCapabilities) : routeOutput;
  const targetAppliesChanges = target?.appliesChanges === true;
  if (!(settings.apply_changes ?? targetAppliesChanges) || routeInput?.insertsOnly) return undefined;

  const reads = expressionsOf(context).reads(settings.expression, settings);
  if (!reads.includes("payload")) return undefined;

  return new ChangeFilter({
    expression: settings.expression,
    predicate,
    reads,
    dropsFailures: settings.on_error === "drop",
    isFirstHand: routeInput?.changes === true && !routeInput.forwardsChanges,
    targetAppliesChanges,
    targetCompletesUpdates: target?.completesUpdates === true,
  });
}
