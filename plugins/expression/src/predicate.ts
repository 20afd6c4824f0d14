import { FieldKind, formatPath } from "@mqb/json";
import { isMqbError, type MessageBatch } from "@mqb/sdk";
import type { FieldReference, Matches, Predicate, ExpressionOptions } from "@mqb/sdk/unstable";
import { type BulkTest, TestResult } from "./compile/bulk.ts";
import { compileTest } from "./compile/compile.ts";
import { Fields } from "./compile/fields.ts";
import { type Code, Frame } from "./compile/frame.ts";
import { expressionErrors, isUnreadableValue } from "./errors.ts";
import { MessageSource } from "./message-source.ts";
import { parseExpression } from "./syntax/parser.ts";
import { isList, isObject, typeName } from "./value.ts";

/**
 * Compiles a message predicate. A missing field is null. If evaluation fails because a field is missing, null, an array
 * or an object, the message does not match. Any other error, a non-boolean result, or a payload that is not a JSON
 * object fails the message.
 * @throws A `config` error.
 */
export function compilePredicate(source: string, options: ExpressionOptions = {}): Predicate {
  const fields = new Fields();
  const tree = parseExpression(source, { ...options, isField: true });
  if (tree.type === "block" && !tree.result) throw expressionErrors.NOT_A_PREDICATE({ source });
  const { code, bulk } = compileTest(tree, { ...options, source, fields, variables: new Set() });
  const indexed = fields.paths.find((path) => path.some((step) => typeof step === "number"));
  if (indexed && !options.lenient) throw expressionErrors.INDEXED({ source, path: formatPath(indexed) });
  return new CompiledPredicate(code, bulk, fields, options.lenient === true && hasAlternatives(source));
}

/** The batch test ends an `or` at a null operand, and a lenient predicate does not. */
function hasAlternatives(source: string): boolean {
  return /\bor\b|\|\|/i.test(source);
}

/** Whether the error is a type mismatch, as opposed to an exceeded limit, or an unreadable payload or value. */
function isTypeMismatch(error: unknown): boolean {
  return isMqbError(error) && error.code === expressionErrors.EVALUATION.code && !isUnreadableValue(error);
}

class CompiledPredicate implements Predicate {
  readonly references: readonly FieldReference[];
  private readonly code: Code;
  private readonly bulk: BulkTest | undefined;
  /** The batch results from `unknown` to this one are evaluated per message. */
  private readonly lastUndecided: number;
  private readonly slots: number;
  private readonly source: MessageSource;
  private readonly frame: Frame;
  private testResults = new Uint8Array(0);

  constructor(code: Code, bulk: BulkTest | undefined, fields: Fields, evaluatesNulls: boolean) {
    this.code = code;
    this.bulk = bulk;
    this.references = fields.referenced;
    this.lastUndecided = evaluatesNulls ? TestResult.notScalar : TestResult.unknown;
    this.slots = fields.paths.length;
    this.source = new MessageSource(fields);
    this.frame = new Frame(this.source);
  }

  test(batch: MessageBatch): Matches {
    const { source, bulk } = this;
    const { length } = batch;
    const matched = new Uint32Array(length);
    const failed: { index: number; error: unknown }[] = [];
    let count = 0;
    source.begin(batch);
    if (this.testResults.length < length) this.testResults = new Uint8Array(length);
    const { testResults } = this;
    if (bulk) bulk(source.located, batch, testResults);
    if (bulk && source.areObjects) {
      // The common case, without unpredictable branches.
      let all = 0;
      for (let index = 0; index < length; index++) {
        const testResult = testResults[index]!;
        all |= testResult;
        matched[count] = index;
        count += testResult & TestResult.yes;
      }
      if (all <= TestResult.yes) return { matched: matched.subarray(0, count) };
      count = 0;
    }
    for (let index = 0; index < length; index++) {
      const testResult = bulk && source.isObject(index) ? testResults[index] : TestResult.unknown;
      if (testResult === TestResult.yes) matched[count++] = index;
      if (testResult! < TestResult.unknown || testResult! > this.lastUndecided) continue;
      try {
        if (this.matches(index)) matched[count++] = index;
      } catch (error) {
        // An empty payload is a tombstone or clears a retained message. It has no fields, so it does not match.
        if (batch.payload(index).length > 0) failed.push({ index, error });
      }
    }
    const positions = matched.subarray(0, count);
    return failed.length > 0 ? { matched: positions, failed } : { matched: positions };
  }

  private matches(index: number): boolean {
    this.source.select(index);
    this.frame.reset();
    try {
      const value = this.code(this.frame);
      if (typeof value === "boolean") return value;
      // The expression is a single field that is not a scalar.
      if (value === null || isList(value) || isObject(value)) return false;
      throw expressionErrors.NOT_A_BOOLEAN({ type: typeName(value) });
    } catch (error) {
      if (isTypeMismatch(error) && this.readsNonScalar()) return false;
      throw error;
    }
  }

  /** Whether a field that the expression reads is missing, null, an array or an object. */
  private readsNonScalar(): boolean {
    for (let slot = 0; slot < this.slots; slot++) {
      const kind = this.source.kind(slot);
      const scalar =
        kind === FieldKind.number || kind === FieldKind.string || kind === FieldKind.true || kind === FieldKind.false;
      if (!scalar) return true;
    }
    return false;
  }
}
