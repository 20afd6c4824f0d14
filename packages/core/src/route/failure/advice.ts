// An error says what happened. This module adds what became of the message, and one remedy in the syntax that the user has written.

import type { RoutePlan } from "../../config/check-route.ts";
import { formatPath, type Path } from "../../util/path.ts";
import { letterFilePath } from "../../config/route-folder.ts";
import { withDescendants } from "../../config/stored-positions.ts";
import { chain } from "../../errors/chain.ts";
import { coreErrors } from "../../errors/errors.ts";
import { codeOf, findMqbError, type MqbError } from "../../errors/mqb-error.ts";
import { stepOf } from "../../errors/step.ts";
import type { Failure } from "./decide.ts";

/** How the user has written a route, which determines how its errors name steps and remedies. */
export interface RouteSyntax {
  /** A configuration with `from` and `to`, one with `input` and `output`, `mqb copy`, or a call of `Bridge.route`. */
  readonly form: "short" | "long" | "copy" | "library";
  /** For a route that was expanded: converts a path in its long form to the one that the user wrote. */
  readonly writtenPath?: ((path: Path) => Path) | undefined;
}

/** What a remedy depends on. `step` is absent if the failure may be the handler's or the target's. */
export type FailureKind = Pick<Failure, "class" | "onError"> & { readonly step?: Failure["step"] | undefined };

const SAVE = "to save such messages and continue";
const SKIP = "to skip such messages";
const ADD_DEAD_LETTER = {
  short: "add `dead_letter: rejected.jsonl` to the route",
  long: "add `dead_letter: { file: { path: rejected.jsonl } }` to the route",
  library: "give the route a `dead_letter`",
};

/** Names a middleware as the user has written it: `step 1 (lookup)`, `--filter`, or by its key in the long form. */
export function nameStep(path: Path, { writtenPath }: RouteSyntax): string {
  if (!writtenPath) return formatPath(path);

  const name = String(path.at(-1));
  const written = writtenPath(path);
  const [root, ...rest] = written;
  if (String(root).startsWith("--")) return String(root);

  const position = written.at(-2);
  const isListed = written.at(-3) === "steps" && typeof position === "number";
  if (isListed && root === "steps" && rest.length === 2) return `step ${position + 1} (${name})`;
  return isListed ? formatPath(written) : `the ${name} step`;
}

/** Names the first of `count` messages, as in `record 3 of in.jsonl and 2 more`. */
export function nameMessages(first: string, count: number): string {
  return count === 1 ? first : `${first} and ${count - 1} more`;
}

/** Composes the advice for the failures of one route. */
export class Advice {
  readonly form: RouteSyntax["form"];
  private readonly plan: RoutePlan;

  constructor(plan: RoutePlan, { form }: RouteSyntax) {
    this.plan = plan;
    this.form = form;
  }

  /** Who gets a nacked message. A listener whose callers wait passes the error on to them. */
  get returnsTo(): "sender" | "source" {
    const { listener, redelivery } = this.plan.input.input;
    return listener && redelivery === "durable" ? "sender" : "source";
  }

  /** Returns the first hint of an error or its causes, in the version for this form. */
  hintOf(error: unknown): string | undefined {
    const hintFor = ({ hint, copyHint }: MqbError) => (this.form === "copy" ? (copyHint ?? hint) : hint);
    const link = findMqbError(error, (candidate) => hintFor(candidate) !== undefined);
    return link && hintFor(link);
  }

  /** Returns the one remedy for a failed message. The error's own hint wins, because it addresses the cause. */
  remedy(error: unknown, failure: FailureKind): string {
    const { input, deadLetter } = this.plan;
    const own = this.hintOf(error);
    if (own !== undefined) return own;

    if (failure.class === "outage") return "run it again when the server is available";
    if (deadLetter) return "fix the cause: so many messages have failed in a row that they are probably not at fault";
    // A mirror cannot have a dead_letter.
    if (withDescendants(input).some((endpoint) => endpoint.input?.mirrors))
      return "a mirror cannot skip a change; fix the cause and run it again";
    return this.form === "copy" ? this.remedyInCopy(error, failure) : `${SAVE}, ${ADD_DEAD_LETTER[this.form]}`;
  }

  /** Returns a sentence on what became of the unfinished messages of a route that has failed with `error`. */
  consequence(error: unknown): string | undefined {
    const { input, deadLetter, delivery, load } = this.plan;
    // The error of a load says that all of it was discarded.
    if (load) return undefined;

    const isOneMessage = codeOf(error) === coreErrors.MESSAGE_FAILED.code;
    const [subject, pronoun] = isOneMessage ? ["The message was", "it"] : ["The undelivered messages were", "them"];
    const { advances, listener, isPipe } = input.input;

    if (delivery.afterNack === "lost") {
      const outcome = deadLetter || delivery.hasLetterFile ? "sent to the dead letters" : "dropped";
      return `${subject} ${outcome}, because the source cannot deliver ${pronoun} again.`;
    }
    if (delivery.losesAtStop && delivery.hasLetterFile && isOneMessage)
      return `The message was saved in ${letterFilePath(this.plan.name)}, because the source does not keep it.`;
    if (!advances && !listener && !isPipe) return "The source has no checkpoint, so the next run starts over.";
    if (delivery.losesAtStop) return `${subject} not saved: the source does not keep ${pronoun} for the next run.`;
    if (listener) return `${subject} answered with an error, so the sender has to send ${pronoun} again.`;
    return `${subject} not acknowledged, so the next run reads ${pronoun} again.`;
  }

  /** A copy has no `dead_letter`, and a `dlq` takes only the failures of the target and its steps. */
  private remedyInCopy(error: unknown, { class: failureClass, step, onError }: FailureKind): string {
    const isInvalid = failureClass === "invalid";
    const isInTarget = step === "output" || (step === undefined && !this.plan.handler);
    if (isInTarget)
      return `${SAVE}, append '${isInvalid ? "" : "|retry"}|dlq?endpoint=file:rejected.jsonl' to the target`;
    if (!isInvalid) return `fix the ${step === "handler" ? "handler" : "cause"} and run the copy again`;

    // A step's own `on_error` overrides the flag, except that of `--filter`.
    const isFlag = chain(error).some((link) => typeof link === "object" && stepOf(link) === "--filter");
    return onError && !isFlag ? `${SKIP}, give that step the option on_error=drop` : `${SKIP}, pass --on-error drop`;
  }
}

/**
 * Returns the error of a route that fails at a message.
 * @param record The message's location in its source, or its id.
 * @param advice Absent outside a route.
 */
export function stopError(record: string, cause: unknown, failure: FailureKind, advice: Advice | undefined): MqbError {
  return coreErrors.MESSAGE_FAILED({ record, hint: advice?.remedy(cause, failure) }, { cause });
}
