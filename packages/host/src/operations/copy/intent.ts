import type { CopyOptions, Expansion } from "@mqb/config";
import type { RoutePlan } from "@mqb/core";
import { isMqbError } from "@mqb/core/plugin";
import type { CopySource } from "@mqb/sdk/commands";
import { hasListener } from "../../configuration/plan.ts";
import { hostErrors } from "../../errors.ts";
import type { Notice } from "../../operation.ts";
import type { CopyInput } from "./input.ts";

const DEFAULT_EFFECT = "consumes the messages that it reads";

/**
 * The flags that the expansion interprets.
 * @throws A `config` error for flags that contradict each other.
 */
export function flagsOf(options: CopyInput): CopyOptions {
  const { last, limit, resume, wait, drain } = options;
  const peek = options.peek === true || last !== undefined;
  if (resume && (limit !== undefined || options.if_exists === "overwrite"))
    throw hostErrors.INVALID_INPUT({ message: "--resume cannot be used with --limit or --overwrite" });
  if (peek && resume)
    throw hostErrors.INVALID_INPUT({ message: `--resume stores a position, and ${peekFlag(options)} changes nothing` });
  if (last !== undefined && options.route_defaults)
    throw hostErrors.INVALID_INPUT({ message: "--last cannot be used with --route-defaults" });
  if (peek && options.consume)
    throw hostErrors.INVALID_INPUT({ message: `--consume cannot be used with ${peekFlag(options)}` });

  return {
    drain: wait === undefined ? drain : true,
    peek,
    last,
    limit,
    resume,
    filter: options.filter,
    fields: options.fields,
    overwrite: options.if_exists === "overwrite",
    routeDefaults: options.route_defaults,
  };
}

/**
 * Rejects the flags that the configured source does not honor, so that no flag is ignored.
 * @throws A `config` error.
 */
export function checkIntent({ input, load }: RoutePlan, source: CopySource | undefined, options: CopyInput): void {
  if (load && options.limit !== undefined)
    throw hostErrors.INVALID_INPUT({ message: "--limit cannot be used with a load, which needs the whole source" });
  if (load?.replaces && options.wait !== undefined)
    throw hostErrors.INVALID_INPUT({ message: "--wait cannot be used to replace a table: an empty source empties it" });

  const { advances, redelivery } = input.input!;
  const reject = (flag: string, reason: string, hint: string): never => {
    throw hostErrors.COPY_FLAG({ flag, source: input.scheme, reason }, { hint });
  };
  if (options.last !== undefined && !source?.honorsLast) {
    const first = advances ? "" : "--limit N reads the first N messages; ";
    reject("--last", "it cannot start near its end", `${first}see \`mqb describe ${input.scheme}\``);
  }
  if (options.last !== undefined && source?.honorsLast === "scan" && options.drain === false)
    reject("--last with --follow", "the last messages are known only at its end", "omit one of the two flags");
  const effect = `the copy ${source?.effect || DEFAULT_EFFECT}`;
  if ((options.peek || options.last !== undefined) && advances)
    reject(peekFlag(options), effect, "omit the flag and copy to a file, which keeps the messages");
  // Without durable redelivery, there is no position that a later run could start from.
  if (options.resume === false && advances && redelivery === "durable")
    reject("--no-resume", effect, "use --peek to leave the messages in place, or omit the flag to consume them");
  if (options.filter !== undefined && advances && source?.deletes && !source.keepsRejected) {
    const hint = `add --peek to delete nothing; to discard the other messages, append '|filter?EXPRESSION' to the source instead`;
    reject("--filter", `${effect}, also those that do not match`, hint);
  }
  if (options.drain === false && source?.cannotFollow !== undefined)
    reject("--follow", "it is read once", source.cannotFollow);
}

/**
 * For a copy to standard output. A pipe accepts messages that its reader never reads, as with `head`, so a write is no proof of
 * delivery, and deleting the messages needs the user's consent.
 * @throws A `config` error.
 */
export function checkConsuming(
  plan: RoutePlan,
  source: CopySource | undefined,
  options: CopyInput,
  planPeek: () => RoutePlan,
): void {
  const effect = effectOf(plan, source);
  // A durable source that does not describe its copies may be a queue.
  const isQueue = source ? (source.isQueue ?? source.deletes) : plan.input.input?.redelivery === "durable";
  // With --resume, the user asks for a subscription of the copy's own.
  const hasConsent = options.consume || options.route_defaults || (options.resume && !source?.deletes);
  if (effect !== undefined && isQueue && !hasConsent)
    throw hostErrors.COPY_CONSUMES({ effect, canPeek: canPeek(planPeek) });
}

/** What the copy changes in its source, or `undefined` if it changes nothing there. */
export function effectOf(plan: RoutePlan, source: CopySource | undefined): string | undefined {
  if (!plan.input.input.advances || source?.effect === false) return undefined;
  return source?.effect ?? (hasListener(plan) ? undefined : DEFAULT_EFFECT);
}

/**
 * What the user must know before the first message: what the copy changes in its source, and that it does not end.
 * @param planPeek Plans the same copy with `--peek`, and throws if the source rejects that.
 */
export function noticesOf(
  plan: RoutePlan,
  { source, notices: ofEndpoints }: Expansion,
  options: CopyInput,
  planPeek: () => RoutePlan,
): Notice[] {
  const notices: Notice[] = [];
  const effect = effectOf(plan, source);
  if (effect !== undefined) {
    const alternative = !options.resume && !options.consume && canPeek(planPeek) ? " (--peek does not)" : "";
    notices.push({ text: `this copy ${effect}${alternative}` });
  }
  notices.push(...ofEndpoints.map((text) => ({ text })));
  const { isPipe } = plan.input.input;
  if (source && !plan.options.exitOnEmpty && options.drain === undefined && !hasListener(plan) && !isPipe)
    notices.push({ text: `this copy runs until you stop it; --drain ends at ${source.ends}`, isHint: true });
  return notices;
}

function canPeek(planPeek: () => RoutePlan): boolean {
  try {
    return !planPeek().input.input!.advances;
  } catch (error) {
    if (isMqbError(error)) return false;
    throw error;
  }
}

function peekFlag({ last }: CopyInput): string {
  return last === undefined ? "--peek" : "--last";
}
