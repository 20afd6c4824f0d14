import type { CopyFlags } from "@mqb/config";
import type { RoutePlan } from "@mqb/core";
import { isMqbError } from "@mqb/core/plugin";
import type { CopySource, RawConfig } from "@mqb/sdk/commands";
import { hostErrors } from "../../errors.ts";
import type { Notice } from "../../operation.ts";
import type { CopyInput } from "./input.ts";

const DEFAULT_EFFECT = "consumes the messages that it reads";

/**
 * The flags that endpoints interpret.
 * @throws A `config` error for flags that contradict each other.
 */
export function flagsOf(options: CopyInput): CopyFlags {
  const { last, limit, resume, wait, drain } = options;
  const peek = options.peek === true || last !== undefined;
  if (resume && (limit !== undefined || options.if_exists === "overwrite"))
    throw hostErrors.INVALID_INPUT({ message: "--resume cannot be used with --limit or --overwrite" });
  if (peek && resume)
    throw hostErrors.INVALID_INPUT({ message: `--resume stores a position, and ${peekFlag(options)} changes nothing` });
  if (last !== undefined && options.route_defaults)
    throw hostErrors.INVALID_INPUT({ message: "--last cannot be used with --route-defaults" });
  const overwrite = options.if_exists === "overwrite" || options.load_mode === "replace";
  return {
    overwrite,
    drain: wait === undefined ? drain : true,
    peek,
    last,
    limit,
    resume,
    filtered: options.filter !== undefined,
  };
}

/** Adds the middleware that implements `--last` for a source that cannot start near its end. It runs first. */
export function withLast(input: RawConfig, source: CopySource | undefined, { last }: CopyFlags): RawConfig {
  if (last === undefined || source?.honorsLast !== "scan") return input;
  const middlewares = (input["middlewares"] as readonly unknown[] | undefined) ?? [];
  return { ...input, middlewares: [...middlewares, { last: { count: last } }] };
}

/**
 * Rejects the flags that the configured source does not honor, so that no flag is ignored.
 * @throws A `config` error.
 */
export function checkIntent({ input }: RoutePlan, source: CopySource | undefined, options: CopyInput): void {
  const { advances, redelivery } = input.input!;
  const reject = (flag: string, reason: string, hint: string): never => {
    throw hostErrors.COPY_FLAG({ flag, source: input.type, reason }, { hint });
  };
  if (options.last !== undefined && !source?.honorsLast) {
    const first = advances ? "" : "--limit N reads the first N messages; ";
    reject("--last", "it cannot start near its end", `${first}see \`mqb describe ${input.type}\``);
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

/** What the copy changes in its source, or `undefined` if it changes nothing there. */
export function effectOf({ input }: RoutePlan, source: CopySource | undefined): string | undefined {
  const { advances, listener } = input.input!;
  if (!advances || source?.effect === false) return undefined;
  return source?.effect ?? (listener ? undefined : DEFAULT_EFFECT);
}

/**
 * What the user must know before the first message: what the copy changes in its source, and that it does not end.
 * @param planPeek Plans the same copy with `--peek`, and throws if the source rejects that.
 */
export function noticesOf(
  plan: RoutePlan,
  source: CopySource | undefined,
  options: CopyInput,
  planPeek: () => RoutePlan,
): Notice[] {
  const notices: Notice[] = [];
  const effect = effectOf(plan, source);
  if (effect !== undefined) {
    const alternative = !options.resume && canPeek(planPeek) ? " (--peek does not)" : "";
    notices.push({ text: `this copy ${effect}${alternative}` });
  }
  if (source?.notice !== undefined) notices.push({ text: source.notice });
  const { listener, isPipe } = plan.input.input!;
  if (source && !plan.options.exitOnEmpty && options.drain === undefined && !listener && !isPipe)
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
