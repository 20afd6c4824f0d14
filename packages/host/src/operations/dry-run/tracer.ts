import type { Redactor } from "@mqb/config";
import type { AccountingSnapshot, MessageBatch } from "@mqb/core/plugin";
import * as z from "zod";
import { verbatim } from "../../operation.ts";
import { messageSchema, toData } from "../message.ts";
import type { DryRunObserver } from "./registry.ts";

export const traceSchema = z.object({
  before: messageSchema,
  after: z.array(z.object({ sink: z.string(), type: z.string(), message: messageSchema })),
  outcome: verbatim(z.string()).describe("delivered, filtered, deduplicated, dead-lettered, dropped, …"),
  reason: z.string().optional(),
});

type Trace = z.output<typeof traceSchema>;

/** In order of precedence. */
const OUTCOMES = [
  "filtered",
  "deduplicated",
  "deadLettered",
  "rejected",
  "dropped",
  "nacked",
  "replied",
  "delivered",
] as const;

/** Records what happens to each message of a route that processes one message at a time. */
export class Tracer implements DryRunObserver {
  private readonly traces: Trace[] = [];
  private readonly limit: number;
  private readonly counts: () => AccountingSnapshot;
  private readonly onLimit: () => void;
  private readonly redactor: Redactor;
  private current: { readonly trace: Trace; readonly countsBefore: AccountingSnapshot } | undefined;

  constructor(limit: number, counts: () => AccountingSnapshot, onLimit: () => void, redactor: Redactor) {
    this.limit = limit;
    this.counts = counts;
    this.onLimit = onLimit;
    this.redactor = redactor;
  }

  read(batch: MessageBatch): void {
    this.finish();
    if (batch.length === 0) return;
    if (this.traces.length < this.limit) {
      const trace = { before: toData(batch.at(0), this.redactor), after: [], outcome: "" };
      this.current = { trace, countsBefore: this.counts() };
      this.traces.push(trace);
    }
    if (this.traces.length >= this.limit) this.onLimit();
  }

  written(batch: MessageBatch, sink: string, type: string): void {
    for (const message of batch)
      this.current?.trace.after.push({ sink, type, message: toData(message, this.redactor) });
  }

  /** Uses the first warning or error as the reason for the current message's outcome. */
  logged(message: string): void {
    if (this.current) this.current.trace.reason ??= message;
  }

  /** Completes the current trace and returns all of them. */
  finish(): Trace[] {
    if (this.current) {
      const { trace, countsBefore } = this.current;
      const counts = this.counts();
      const outcome = OUTCOMES.find((key) => counts[key] > countsBefore[key]);
      const fallback = trace.after.length > 0 ? "delivered" : "pending";
      trace.outcome = outcome === "deadLettered" ? "dead-lettered" : (outcome ?? fallback);
      this.current = undefined;
    }
    return this.traces;
  }
}
