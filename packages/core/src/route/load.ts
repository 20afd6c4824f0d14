import type { RoutePlan } from "../config/check-route.ts";
import { orAborted } from "../contract/abort.ts";
import type { InputCapabilities } from "../contract/capabilities.ts";
import type { Consumer, Delivery } from "../contract/endpoint.ts";
import type { LoadLink } from "../contract/load.ts";
import { coreErrors } from "../errors/errors.ts";
import { describeError } from "../errors/mqb-error.ts";
import type { Accounting } from "./accounting.ts";
import type { PumpEnd } from "./pump.ts";

/**
 * The load of one connection: open → committed or discarded. While it is open, no ack has an effect outside the process.
 * The pump still sees each commit complete at once, so none of its limits waits for the end of the load.
 */
export class RouteLoad implements LoadLink {
  private readonly plan: RoutePlan;
  private readonly accounting: Accounting;
  private readonly held: (() => Promise<void>)[] = [];
  private readonly positionStores: (() => Promise<void>)[] = [];
  private commitSink: ((signal: AbortSignal) => Promise<void>) | undefined;
  private source: Consumer | undefined;
  private nack: { readonly error: unknown } | undefined;

  constructor(plan: RoutePlan, accounting: Accounting) {
    this.plan = plan;
    this.accounting = accounting;
  }

  onCommit(commit: (signal: AbortSignal) => Promise<void>): void {
    this.commitSink = commit;
  }

  deferPosition(store: () => Promise<void>): void {
    this.positionStores.push(store);
  }

  get holdsAcks(): boolean {
    const { input, definition, middlewares } = this.plan.input;
    if (!input!.advances) return false;
    if (definition.structural || !(input!.isPipe || this.positionStores.length > 0)) return true;
    // A middleware such as `deduplication` records acks too.
    return middlewares.some(
      (one) =>
        one.definition.inputCapabilities?.({ ...(one.below as InputCapabilities), advances: false }, one.config)
          .advances,
    );
  }

  /** Returns the consumer that the pump reads. */
  wrap(consumer: Consumer): Consumer {
    const { holdsAcks } = this;
    this.source = consumer;
    const defer = (delivery: Delivery): Delivery => ({
      batch: delivery.batch,
      ...(!holdsAcks && { unsafeRecycle: () => delivery.unsafeRecycle?.() }),
      commit: async (dispositions) => {
        // A source that rewinds would repeat messages that the load already has.
        const nack = dispositions?.find((disposition) => disposition.type === "nack");
        if (nack) this.nack ??= { error: nack.error };
        if (this.nack) throw this.nack.error ?? coreErrors.STOPPED({ route: this.plan.name });
        if (holdsAcks) this.held.push(() => delivery.commit(dispositions));
        else await delivery.commit(dispositions);
      },
    });
    return { receive: (max, signal) => consumer.receive(max, signal).then(defer), close: () => consumer.close() };
  }

  /** Commits the load if the whole input was written, and then acknowledges the source. Never rejects. */
  async finish(end: PumpEnd, signal: AbortSignal): Promise<PumpEnd> {
    if (end.reason === "stopped") return end;
    const failure = this.failureAt(end) ?? (await this.emptyInputFailure());
    if (failure) return { reason: "failed", error: failure };
    try {
      await orAborted(this.commitSink!(signal), signal);
    } catch (cause) {
      return { reason: "failed", error: coreErrors.LOAD_NOT_CONFIRMED({}, { cause }) };
    }
    try {
      for (const settle of [...this.held.splice(0), ...this.positionStores]) await orAborted(settle(), signal);
      return end;
    } catch (cause) {
      return { reason: "failed", error: coreErrors.LOAD_NOT_ACKED({}, { cause }) };
    }
  }

  /** An empty file or response is more often a failed export than an empty data set. A table without rows is not. */
  private async emptyInputFailure(): Promise<Error | undefined> {
    if (!this.plan.load!.replaces || this.accounting.snapshot().received > 0) return undefined;
    const tables = (await this.source?.describe?.().catch(() => undefined)) ?? [];
    if (tables.some(({ columns, fields = columns }) => fields.length > 0)) return undefined;
    const hint = "check the input; if it is meant to be empty, delete the target's records with its own client";
    return coreErrors.LOAD_DISCARDED({ reason: "the input has no records" }, { hint });
  }

  private failureAt(end: PumpEnd): Error | undefined {
    const discarded = (reason: string, hint?: string): Error =>
      coreErrors.LOAD_DISCARDED({ reason }, hint === undefined ? {} : { hint });
    if (end.reason === "limit") return discarded("the limit was reached before the end of the input");
    if (end.reason === "failed" || end.reason === "connection")
      return coreErrors.LOAD_DISCARDED({ reason: describeError(end.error) }, { cause: end.error });
    const { delivered, replied, deadLettered, rejected, dropped, nacked } = this.accounting.snapshot();
    const cause = this.accounting.drops?.list()[0]?.cause;
    if (nacked > 0) return discarded(`${nacked} messages were returned to the source`);
    if (rejected + dropped > 0 && this.plan.options.onError !== "drop")
      return discarded(
        `${rejected + dropped} messages were dropped: ${cause}`,
        "correct them, or set on_error: drop for the route (mqb copy --on-error drop) to load the others",
      );
    if (delivered + replied === 0 && deadLettered + rejected + dropped > 0 && this.plan.load!.replaces)
      return discarded("every message was dropped or dead-lettered");
    return undefined;
  }
}
