import { compileFields, type FieldFinder, FieldKind, isLimitError } from "@mqb/json";
import { describeError, EMPTY_BATCH, isMqbError, Message, type MessageBatch } from "@mqb/sdk";
import type { ByteSink, Evaluator, ExpressionCompiler } from "@mqb/sdk/unstable";
import { describeLimit, type Failure, parseFailure } from "./failure.ts";

const NOT_AN_OBJECT = "the expression requires a JSON object, but the payload is not one";

/** Computes documents from messages. */
export class ExpressionStage {
  failure: Failure | undefined;
  private batch: MessageBatch = EMPTY_BATCH;
  readonly evaluator: Evaluator;
  /** Checks that the payload is an object, for expressions that read only metadata. */
  private readonly rootFinder: FieldFinder | undefined;

  /** @throws If the expression does not compile. */
  constructor(source: string, compiler: ExpressionCompiler, lenient?: boolean) {
    this.evaluator = compiler.evaluator(source, { lenient });
    this.rootFinder = rejectsNonObjects(this.evaluator) ? undefined : compileFields([]);
  }

  /** Selects the batch for `write`. */
  begin(batch: MessageBatch): void {
    this.batch = batch;
    if (!this.rootFinder) this.evaluator.begin?.(batch);
  }

  /** Appends a message's new document. Returns false on failure, or undefined if `apply` must be used. */
  write(index: number, out: ByteSink): boolean | undefined {
    const { evaluator, rootFinder } = this;
    if (rootFinder || !evaluator.write) return undefined;
    try {
      evaluator.write(index, out);
      return true;
    } catch (error) {
      this.failedWith(error, this.batch.payload(index));
      return false;
    }
  }

  /** Returns the new document, or undefined and sets `failure`. */
  apply(message: Message): Uint8Array | undefined {
    const { payload } = message;
    if (this.rootFinder) {
      this.rootFinder.find(payload, 0, payload.length);
      if (this.rootFinder.root !== FieldKind.object) return this.fail(payload, NOT_AN_OBJECT);
    }
    try {
      return this.evaluator.evaluate(message);
    } catch (error) {
      return this.failedWith(error, payload);
    }
  }

  private failedWith(error: unknown, payload: Uint8Array): undefined {
    if (isLimitError(error)) return this.fail(payload, describeLimit(error));
    return this.fail(payload, describeError(error));
  }

  private fail(payload: Uint8Array, text: string): undefined {
    this.failure = parseFailure(payload) ?? { path: "$", reason: "expression", text };
    return undefined;
  }
}

function rejectsNonObjects(evaluator: Evaluator): boolean {
  try {
    evaluator.evaluate(new Message("not JSON"));
    return false;
  } catch (error) {
    return isNotAnObjectError(error);
  }
}

function isNotAnObjectError(error: unknown): boolean {
  return isMqbError(error) && error.code === "MQB_EXPRESSION_NOT_AN_OBJECT";
}
