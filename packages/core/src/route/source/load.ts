import type { RoutePlan } from "../../config/check-route.ts";
import { orAborted } from "../../contract/abort.ts";
import type { Consumer, Delivery } from "../../contract/endpoint.ts";
import type { LoadLink } from "../../contract/load.ts";
import { coreErrors } from "../../errors/errors.ts";
import { describeError, type MqbErrorOptions } from "../../errors/mqb-error.ts";
import type { ConnectionEnd } from "../state/phase.ts";
import type { Accounting } from "../status/accounting.ts";

/**
 * The load of one connection: open → committed or discarded. Acks reach the source while the load is still open, which is safe
 * because `checkLoad` admits only sources that the next run reads from the start.
 */
export class RouteLoad implements LoadLink {
  private readonly plan: RoutePlan;
  private readonly accounting: Accounting;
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

  /** Returns the consumer that the pump reads. Its first nack fails the load. */
  wrap(consumer: Consumer): Consumer {
    this.source = consumer;
    const failOnNack = (delivery: Delivery): Delivery => ({
      batch: delivery.batch,
      unsafeRecycle: () => delivery.unsafeRecycle?.(),
      commit: async (dispositions) => {
        // Do not pass a nack on. A source that rewinds would repeat messages that the load already has.
        const nack = dispositions?.find((disposition) => disposition.type === "nack");
        if (nack) this.nack ??= { error: nack.error };
        if (this.nack) throw this.nack.error ?? coreErrors.STOPPED({ route: this.plan.name });
        await delivery.commit(dispositions);
      },
    });
    return { receive: (max, signal) => consumer.receive(max, signal).then(failOnNack), close: () => consumer.close() };
  }

  /** Commits the load if the whole input was written. Never rejects. */
  async finish(end: ConnectionEnd, signal: AbortSignal): Promise<ConnectionEnd> {
    if (end.reason === "stopped") return end;
    const failure = this.failureAt(end) ?? (await this.emptyInputFailure());
    if (failure) return { reason: "failed", error: failure };
    try {
      await orAborted(this.commitSink!(signal), signal);
    } catch (cause) {
      return { reason: "failed", error: coreErrors.LOAD_NOT_CONFIRMED({}, { cause }) };
    }
    return end;
  }

  /**
   * Returns an error if an empty input would replace the target. An empty file or response is more often a failed export than
   * an empty data set. A table without rows is accepted.
   */
  private async emptyInputFailure(): Promise<Error | undefined> {
    if (!this.plan.load!.replaces || this.accounting.snapshot().received > 0) return undefined;
    const tables = (await this.source?.describe?.().catch(() => undefined)) ?? [];
    if (tables.some(({ columns, fields = columns }) => fields.length > 0)) return undefined;
    const hint = "check the source; if it is meant to be empty, delete the target's records with its own client";
    return coreErrors.LOAD_DISCARDED({ reason: "the source has no records" }, { hint });
  }

  private failureAt(end: ConnectionEnd): Error | undefined {
    const discarded = (reason: string, hints?: MqbErrorOptions): Error => coreErrors.LOAD_DISCARDED({ reason }, hints);
    if (end.reason === "limit") return discarded("the limit was reached before the end of the source");
    if (end.reason === "failed" || end.reason === "connection")
      return coreErrors.LOAD_DISCARDED({ reason: describeError(end.error) }, { cause: end.error });
    const { delivered, replied, deadLettered, rejected, dropped, nacked } = this.accounting.snapshot();
    const cause = this.accounting.drops?.list()[0]?.cause;
    if (nacked > 0) return discarded(`${nacked} messages were returned to the source`);
    if (rejected + dropped > 0 && this.plan.options.onError !== "drop")
      return discarded(`${rejected + dropped} messages were dropped: ${cause}`, {
        hint: "to load the others, set `on_error: drop` on the route",
        copyHint: "to load the others, pass --on-error drop",
      });
    if (delivered + replied === 0 && deadLettered + rejected + dropped > 0 && this.plan.load!.replaces)
      return discarded("every message was dropped or dead-lettered");
    return undefined;
  }
}
