import type { ExpressionCompiler, InvalidMessage, Logger, MessageBatch, Predicate } from "@mqb/sdk";
import { errors } from "../errors.ts";
import { MissingFields } from "../expressions/missing-fields.ts";
import type { FilterSettings } from "./config.ts";

export interface FilterResult {
  /** The indices to keep; `undefined` keeps all. */
  readonly kept: Uint32Array | undefined;
  /** The messages that the expression could not be evaluated for. */
  readonly invalid: readonly InvalidMessage[];
}

/** A compiled filter expression and its error policy. */
export class MessageFilter {
  private readonly predicate: Predicate;
  private readonly missing: MissingFields;
  private readonly settings: FilterSettings;
  private readonly log: Logger;
  private readonly route: string;
  private readonly draining: boolean;
  private ended = false;

  /** @throws If the expression does not compile. */
  constructor(settings: FilterSettings, compiler: ExpressionCompiler, log: Logger, route: string, draining: boolean) {
    this.draining = draining;
    this.predicate = compiler.predicate(settings.expression);
    this.missing = new MissingFields(this.predicate);
    this.settings = settings;
    this.log = log;
    this.route = route;
  }

  apply(batch: MessageBatch): FilterResult {
    const { matched, failed = [] } = this.predicate.test(batch);
    this.missing.record(batch, matched.length);
    if (!this.draining && this.missing.hasFullSample) this.end();
    const { expression, on_error: onError } = this.settings;
    const invalid = failed.map(({ index, error: cause }) => {
      const error = errors.FILTER_FAILED({ expression }, { cause, ...(onError === "fail" && { onError }) });
      return { index, error, onError };
    });
    return { kept: matched.length === batch.length ? undefined : matched, invalid };
  }

  /** Warns once about fields that no sampled message has: at the end of a drain, or else when the sample is full. */
  end(): void {
    const reason = this.ended ? undefined : this.missing.explain();
    this.ended = true;
    if (reason === undefined) return;
    const { route, settings } = this;
    this.log.warn(`the filter ${reason}`, { route, expression: settings.expression });
  }
}
