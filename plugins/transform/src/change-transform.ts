import {
  isJsonObject,
  JsonNumber,
  type JsonObject,
  type JsonValue,
  parseJson,
  spliceFields,
  writeJson,
} from "@mqb/json";
import { Message, type Metadata, type MiddlewareContext } from "@mqb/sdk";
import { CHANGE_METADATA, parseRowObject } from "@mqb/sdk/tables";
import { ChangeStep, type ObjectShape, type RowStep } from "@mqb/sdk/unstable";
import { fieldsOf, omittedFields, setUnchanged } from "./omitted.ts";
import { renameJsonNulls } from "./renames.ts";
import { keyField, omittedOutputs } from "./shape.ts";
import type { RowTransformer, Stages } from "./row-transformer.ts";

/** Applies the stages of a transform to the parts of a change event, so that its key and old row match the new payload. */
export class ChangeTransform implements RowStep {
  readonly name = "transform";
  readonly step: ChangeStep;
  private readonly stages: Stages;
  readonly rows: RowTransformer;
  private readonly coerceKey: (key: string) => Uint8Array | undefined;
  /** Those of the mapping and the expression, in this order. */
  private readonly shapes: readonly ObjectShape[];
  /** The fields of the expression's result show only when it runs. */
  private readonly isOpaque: boolean;

  /** @param coerceKey Gives the fields of a key the types that the schema gives them in a row. */
  constructor(
    rows: RowTransformer,
    coerceKey: (key: string) => Uint8Array | undefined,
    context: MiddlewareContext<unknown>,
  ) {
    const { mapping, expression } = rows.stages;
    const computed = expression?.evaluator.shape?.();
    this.stages = rows.stages;
    this.rows = rows;
    this.coerceKey = coerceKey;
    this.shapes = [mapping?.shape, computed].filter((shape) => shape !== undefined);
    this.isOpaque = expression !== undefined && computed === undefined;
    this.step = new ChangeStep(this, context);
  }

  /** Returns the metadata of a transformed event. */
  metadataOf(event: Message): Map<string, string> {
    const { mapping, expression } = this.stages;
    const metadata = this.step.follow(event);
    if (mapping && !expression) renameJsonNulls(metadata, mapping.copiesOf);
    return metadata;
  }

  /** Like {@link metadataOf}, for stages that leave an omitted field absent, so that only its name can change. */
  lateMetadataOf(event: Message): Metadata {
    const metadata = this.metadataOf(event);
    if (metadata.has(CHANGE_METADATA.unchanged))
      setUnchanged(metadata, this.unchangedOutputs(omittedFields(event.metadata, event.payload)));
    return metadata;
  }

  /** Returns a delete or truncate that the stages have rejected, with only its key. */
  withoutRow(event: Message): Message | undefined {
    if (this.step.payloadWithoutRow(event.metadata) === undefined) return undefined;
    const metadata = this.metadataOf(event);
    const key = this.step.payloadWithoutRow(metadata);
    const payload = key === undefined ? undefined : this.coerceKey(key);
    return payload && new Message(payload, metadata);
  }

  /**
   * Transforms an update that omits fields. What is computed from them alone is omitted too.
   * @returns `undefined` if the stages reject the update.
   * @throws If a result needs an omitted value.
   */
  partialUpdate(received: Message): Message | undefined {
    const event = ChangeStep.complete(received);
    const omitted = omittedFields(event.metadata, event.payload);
    const unchanged = this.unchangedOutputs(omitted);

    // A rule that is required, or an operation that rejects null, may have failed for lack of a value.
    const result = this.rows.transform(event);
    if (!result && unchanged.length > 0) throw this.step.needsOmitted("it");
    if (!result) return undefined;

    // A default or null would overwrite the stored value.
    const fields = fieldsOf(result);
    const filled = unchanged.filter((name) => fields.has(name)).map((name) => ({ path: [name], value: undefined }));
    const payload = filled.length === 0 ? result : spliceFields(result, 0, result.length, filled);

    const metadata = this.metadataOf(event);
    setUnchanged(metadata, unchanged);
    return new Message(payload, metadata);
  }

  /** mq-bridge lets a transform drop the key. */
  requiresKey(): boolean {
    return false;
  }

  lostColumn(columns: readonly string[]): string | undefined {
    let names = columns;
    for (const shape of this.shapes) {
      const fields = names.map((name) => keyField(shape, name, names) ?? (this.isNested(name) ? name : undefined));
      if (fields.includes(undefined)) return columns[fields.indexOf(undefined)];
      names = fields as string[];
    }
    return undefined;
  }

  mapKey(key: JsonObject, event: Message): JsonObject | undefined {
    try {
      if (this.isOpaque && !this.keepsKey(event)) return undefined;
      const reshaped = this.reshapeKey(key, event.metadata);
      return this.stages.schema && this.losesSpelling(reshaped) ? undefined : reshaped;
    } catch {
      // The formula of a key field has failed, which also rejects the row.
      return undefined;
    }
  }

  mapRow(row: Message): Uint8Array | undefined {
    return this.rows.transform(row);
  }

  /** Whether the schema turns a string of the key into a number that another string would also give, as `07` and `7`. */
  private losesSpelling(key: JsonObject): boolean {
    const strings = [...key].filter(([, value]) => typeof value === "string");
    const bytes = strings.length > 0 ? this.coerceKey(Buffer.from(writeJson(key)).toString()) : undefined;
    const coerced = bytes && parseJson(bytes);
    if (coerced === undefined || !isJsonObject(coerced)) return false;

    return strings.some(([name, text]) => {
      const value = coerced.get(name);
      return value instanceof JsonNumber && value.text !== text;
    });
  }

  private reshapeKey(received: JsonObject, metadata: Metadata): JsonObject {
    return this.shapes.reduce((key, shape) => {
      const columns = [...key.keys()];
      const fields = columns.map((column): [string, JsonValue] => {
        const name = keyField(shape, column, columns);
        const member = name === undefined ? undefined : shape.members.get(name);
        const isExact = !member || member.copies?.length === 1;
        return [
          name ?? column,
          isExact ? key.get(column)! : parseJson(member.evaluate(new Message(writeJson(key), metadata))),
        ];
      });
      return new Map(fields);
    }, received);
  }

  /** Whether the result of an opaque expression has the fields of the event's key. A delete may be too sparse to tell. */
  private keepsKey(event: Message): boolean {
    const key = parseRowObject(event.metadata.get(CHANGE_METADATA.key));
    const result = key && this.rows.transform(event);
    if (!result) return true;

    const row = fieldsOf(result);
    const textOf = (value: JsonValue | undefined) => (isJsonObject(value) ? writeJson(value).toString() : `${value}`);
    return [...this.reshapeKey(key, event.metadata)].every(([name, value]) => textOf(row.get(name)) === textOf(value));
  }

  /** A column that a mapping moves into an object is not hidden, so it can stay in the key under its former name. */
  private isNested(column: string): boolean {
    const { mapping, expression } = this.stages;
    return !expression && mapping?.nests(column) === true;
  }

  private unchangedOutputs(omitted: readonly string[]): readonly string[] {
    let names = omitted;
    for (const shape of this.shapes) {
      const { unchanged, incomplete } = omittedOutputs(shape, names);
      if (incomplete !== undefined) throw this.step.needsOmitted(`the field ${incomplete}`);
      names = unchanged;
    }
    if (this.isOpaque && names.length > 0) throw this.step.needsOmitted("the expression");
    return names;
  }
}
