import { type BatchFields, compileBatchFields, type FieldPath, formatPath, type JsonPath } from "@mqb/json";
import { describeError, kindOf, type MessageBatch, type StageResult } from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import { BatchEditor, isNotAttempted, type PayloadWriter } from "@mqb/sdk/unstable";
import type { Gate, LookupClient } from "./client.ts";
import type { LookupSettings } from "./config.ts";
import { errors } from "./errors.ts";
import { Outcomes } from "./outcomes.ts";
import { isFailure, NULL, type ResultOrFailure } from "./result.ts";
import { Targets } from "./targets.ts";

export interface Lookup {
  /** An empty path is the whole payload. */
  readonly into: JsonPath;
  readonly client: LookupClient;
}

export type Policies = Pick<LookupSettings, "on_missing" | "on_error"> & {
  /** The top-level payload fields that requests contain. */
  readonly requestFields?: readonly string[];
};

/** Runs the lookups of a batch concurrently and writes their results into its payloads. */
export class Enricher {
  private readonly lookups: readonly Lookup[];
  private readonly policies: Policies;
  /** Undefined if the result replaces the payload. */
  private readonly targets: Targets | undefined;
  /** All fields to locate in payloads. */
  private readonly fields: BatchFields;
  /** The index of each lookup's first key field in `fields`. */
  private readonly keyOffset: readonly number[];
  private readonly names: readonly string[];
  private readonly editor = new BatchEditor();

  constructor(lookups: readonly Lookup[], policies: Policies) {
    this.lookups = lookups;
    this.policies = policies;
    const paths = lookups.map(({ into }) => into);
    const replaces = paths.some((path) => path.length === 0);
    this.targets = replaces ? undefined : new Targets(paths);
    this.names = replaces ? [] : paths.map(formatPath);
    const fields: FieldPath[] = [...(this.targets?.fields ?? [])];
    this.keyOffset = lookups.map(({ client }) => {
      const from = fields.length;
      fields.push(...client.keyPaths);
      return from;
    });
    this.fields = compileBatchFields(fields);
  }

  /** Never rejects. When `signal` aborts, pending requests fail. */
  async run(batch: MessageBatch, signal: AbortSignal, mayStart?: Gate): Promise<StageResult> {
    const outcomes = new Outcomes(batch, this.names);
    const found = this.fields.fork();
    if (found.width > 0) found.begin(batch);
    const writable = this.writableIndexes(batch, found, outcomes);
    const positions = this.withCompleteRows(batch, writable, outcomes);
    const lookupBatch = { batch, positions, found, mayStart };
    const results = await Promise.all(
      this.lookups.map(({ client }, at) => client.query({ ...lookupBatch, keyOffset: this.keyOffset[at]! }, signal)),
    );

    const messageResults = new Array<ResultOrFailure>(this.lookups.length);
    const values = new Array<Uint8Array | undefined>(this.lookups.length);
    let next = 0;
    const write: PayloadWriter = (index, bytes, start, end, out) => {
      if (positions[next] !== index) return null;
      for (let at = 0; at < messageResults.length; at++) messageResults[at] = results[at]![next]!;
      next++;
      if (!this.settle(index, messageResults, values, outcomes)) return null;

      if (this.targets) this.targets.write(found, index, values, out);
      else if (values[0]) out.put(values[0]);
      else out.copy(bytes, start, end);
      return undefined;
    };

    const written = this.editor.run(batch, write, (index) => outcomes.metadata(index));
    this.targets?.clear();
    for (const { index, error } of written.rejected ?? []) this.fail(outcomes, index, error);
    return { ...written, rejected: outcomes.rejections() };
  }

  /** Returns the indexes of the messages that can hold the results. No request is sent for the others. */
  private writableIndexes({ length }: MessageBatch, found: BatchFields, outcomes: Outcomes): Uint32Array {
    const positions = new Uint32Array(length);
    let count = 0;
    for (let index = 0; index < length; index++) {
      const error = this.targets?.validate(found, index);
      if (error) this.fail(outcomes, index, error);
      else positions[count++] = index;
    }
    return positions.subarray(0, count);
  }

  /** Fails the updates that omit a field of the request, because the result for a null would overwrite the right one. */
  private withCompleteRows(batch: MessageBatch, positions: Uint32Array, outcomes: Outcomes): Uint32Array {
    const { requestFields = [] } = this.policies;
    if (requestFields.length === 0) return positions;

    return positions.filter((index) => {
      const omitted = batch.metadata(index).get(CHANGE_METADATA.unchanged);
      const field = omitted && requestFields.find((name) => omitted.includes(JSON.stringify(name)));
      if (field) outcomes.fail(index, errors.OMITTED({ field }, { onError: "fail" }), "fail");
      return !field;
    });
  }

  /** Applies the policies to the results of one message. If it continues, fills `values` and returns true. */
  private settle(
    index: number,
    results: readonly ResultOrFailure[],
    values: (Uint8Array | undefined)[],
    outcomes: Outcomes,
  ): boolean {
    const { on_missing } = this.policies;
    const failed = results.some(isFailure);
    const skipped = failed && results.filter(isFailure).find((failure) => isNotAttempted(failure.error));
    if (skipped) {
      outcomes.fail(index, skipped.error);
      return false;
    }

    const error = failed ? mostSevere(results) : undefined;
    const action = failed ? this.actionFor(error) : undefined;
    const missing = results.findIndex((result) => !isFailure(result) && !result.found);
    if (action === "reject") outcomes.fail(index, error);
    else if (action !== "fail" && missing >= 0 && on_missing === "fail") {
      outcomes.fail(index, errors.MISSING({ into: formatPath(this.lookups[missing]!.into) }));
    } else if (action === "fail" || action === "drop") this.fail(outcomes, index, error);
    else if (missing < 0 || on_missing !== "drop") {
      for (let at = 0; at < results.length; at++) values[at] = this.valueOf(results[at]!, action === "write_null");
      outcomes.keep(index, results, failed ? describeError(error) : undefined);
      return true;
    }
    return false;
  }

  /** Returns the JSON to write, or undefined to omit the field. */
  private valueOf(result: ResultOrFailure, failureIsNull: boolean): Uint8Array | undefined {
    if (isFailure(result)) return failureIsNull ? NULL : undefined;
    return result.found || (this.policies.on_missing ?? "write_null") === "write_null" ? result.json : undefined;
  }

  /** Fails an invalid message according to `on_error`. */
  private fail(outcomes: Outcomes, index: number, cause: unknown): void {
    const onError = this.policies.on_error;
    if (onError === "fail") outcomes.fail(index, errors.FAILED({}, { cause, onError, subject: "the lookup" }), onError);
    else outcomes.fail(index, cause, onError === "drop" ? onError : undefined);
  }

  /** Returns the value of `on_error` that applies to a message. `error` is the most severe of its failures. */
  private actionFor(error: unknown): NonNullable<Policies["on_error"]> {
    const { on_error } = this.policies;
    const kind = kindOf(error, "retryable");
    if (kind === "config") return "reject";
    if (on_error === "write_null" || on_error === "leave_out") return on_error;
    // An outage would fail any message, so `drop` and `fail` do not apply to it.
    return kind === "permanent" ? (on_error ?? "reject") : "reject";
  }
}

const SEVERITY = ["config", "permanent"] as const;

/** Returns the most severe failure: an unusable endpoint, then a permanent error, then the first. */
function mostSevere(results: readonly ResultOrFailure[]): unknown {
  const failures = results.filter(isFailure).map(({ error }) => error);
  for (const kind of SEVERITY) {
    const found = failures.find((error) => kindOf(error, "retryable") === kind);
    if (found !== undefined) return found;
  }
  return failures[0];
}
