import {
  describeError,
  type ExpressionCompiler,
  type Logger,
  type MessageBatch,
  type Predicate,
} from "@mqb/core/plugin";
import { errors } from "../errors.ts";
import { MissingFields } from "../expressions/missing-fields.ts";
import type { FilterSettings } from "./config.ts";

export interface FilterResult {
  /** The indices to keep; `undefined` keeps all. */
  readonly kept: Uint32Array | undefined;
  /** The messages that `on_error: drop` removed. */
  readonly rejected: readonly { readonly index: number; readonly error: unknown }[];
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

  /** @throws FILTER_FAILED, which fails the route, with `on_error: fail`. */
  apply(batch: MessageBatch): FilterResult {
    const { matched, failed } = this.predicate.test(batch);
    this.missing.record(batch, matched.length);
    if (!this.draining && this.missing.hasFullSample) this.end();
    if (failed && failed.length > 0) {
      const [first] = failed;
      const reason = describeError(first!.error);
      const { expression, on_error } = this.settings;
      if (on_error === "fail") {
        const params = { expression, failed: failed.length, length: batch.length, reason };
        throw errors.FILTER_FAILED(params, { cause: first!.error });
      }
      this.log.warn(`the filter dropped ${failed.length} message(s) that it could not be evaluated for: ${reason}`, {
        route: this.route,
        expression,
      });
    }
    return { kept: matched.length === batch.length ? undefined : matched, rejected: failed ?? [] };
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
