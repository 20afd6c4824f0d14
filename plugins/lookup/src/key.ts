import {
  type BatchFields,
  canonicalJson,
  dottedPath,
  FieldKind,
  type FieldPath,
  JsonNumber,
  tryParse,
} from "@mqb/json";
import type { MessageBatch, Template } from "@mqb/sdk";
import { invalidConfig } from "./errors.ts";
import type { Compile } from "./request.ts";

/** A key part: a typed payload field or a template. */
type Part = { readonly field: number } | { readonly template: Template };

const SINGLE_FIELD = /^\$\{\s*payload\s*:([^|{}]+)\}$/;
const SMALL_INTEGER = /^(?:0|[1-9]\d*|-[1-9]\d*)$/;

/**
 * Computes cache keys that are equal exactly when all values are. Numbers are compared by value and differ from
 * strings.
 */
export class CacheKey {
  /** The payload fields that `of` needs. */
  readonly paths: readonly FieldPath[];
  private readonly parts: readonly Part[];

  /** Throws a `config` error for a template that is malformed or depends on more than the message. */
  constructor(key: string | readonly string[], compile: Compile) {
    const paths: FieldPath[] = [];
    this.parts = [key].flat().map((text): Part => {
      const steps = SINGLE_FIELD.exec(text)?.[1]?.trim().split(".");
      if (!steps || steps.includes("")) return { template: compileRepeatable(text, compile) };
      return { field: paths.push(dottedPath(steps)) - 1 };
    });
    this.paths = paths;
  }

  /** Returns undefined if a value is missing. `first` is the index of this key's first field in `found`. */
  of(batch: MessageBatch, index: number, found: BatchFields, first: number): string | undefined {
    const { parts } = this;
    let key = "";
    for (const part of parts) {
      const value = "field" in part ? fieldOf(found, index, first + part.field) : part.template.resolve(batch, index);
      if (value === undefined) return undefined;
      key += parts.length === 1 ? value : `${value.length}:${value}`;
    }
    return key;
  }
}

function fieldOf(found: BatchFields, index: number, field: number): string | undefined {
  found.at(index);
  switch (found.kind(field)) {
    case FieldKind.absent:
      return undefined;
    case FieldKind.string:
      // Different invalid bytes would decode to the same string.
      return found.isBinary(field) ? undefined : `"${found.string(field)}`;
    case FieldKind.number: {
      // Formatting a short integer is cheaper than decoding its text.
      const value = found.plainNumber(field);
      if (Number.isInteger(value)) return String(value);

      const text = found.literal(field);
      return SMALL_INTEGER.test(text) ? text : new JsonNumber(text).canonical();
    }
    case FieldKind.object:
    case FieldKind.array:
      return canonical(found.json(field));
    default:
      return found.literal(field);
  }
}

/** A key that never repeats would only fill the cache. */
function compileRepeatable(text: string, compile: Compile): Template {
  const template = compile(text);
  if (!template.repeatable)
    throw invalidConfig(`"${text}" is different each time, so no two messages share a key`, {
      hint: "derive the key only from the payload, metadata or message id",
    });
  return template;
}

/** Returns undefined for a value without a canonical form, such as invalid UTF-8. */
function canonical(json: Uint8Array): string | undefined {
  const value = tryParse(json);
  return value === undefined ? undefined : canonicalJson(value).toString();
}
