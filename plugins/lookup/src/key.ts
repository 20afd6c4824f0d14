import { isUtf8 } from "node:buffer";
import { canonicalJson, FieldKind, JsonNumber, type JsonPath, numberText, parseJson, readString } from "@mqb/json";
import type { Template } from "@mqb/sdk";
import { errors } from "./errors.ts";
import type { LocatedFields } from "./fields.ts";
import type { Compile } from "./templates.ts";

/** A key part: a typed payload field or a template. */
type Part = { readonly fields: readonly number[] } | { readonly template: Template };

const SINGLE_FIELD = /^\$\{\s*payload\s*:([^|{}]+)\}$/;
const SMALL_INTEGER = /^(?:0|[1-9]\d*|-[1-9]\d*)$/;

/**
 * Computes cache keys that are equal exactly when all values are. Numbers are compared by value and differ from
 * strings.
 */
export class CacheKey {
  /** The payload fields that `of` needs. */
  readonly paths: readonly JsonPath[];
  private readonly parts: readonly Part[];

  /** Throws a `config` error for a template that is malformed or depends on more than the message. */
  constructor(key: string | readonly string[], compile: Compile) {
    const paths: JsonPath[] = [];
    this.parts = [key].flat().map((text): Part => {
      const steps = SINGLE_FIELD.exec(text)?.[1]?.trim().split(".");
      if (!steps || steps.includes("")) return { template: compileRepeatable(text, compile) };
      const all = candidatePaths(steps);
      paths.push(...all);
      return { fields: all.map((_, i) => paths.length - all.length + i) };
    });
    this.paths = paths;
  }

  /** Returns undefined if a value is missing. `first` is the index of this key's first field in `found`. */
  of(found: LocatedFields, first: number, index: number): string | undefined {
    const { parts } = this;
    let key = "";
    for (const part of parts) {
      const value =
        "fields" in part
          ? fieldOf(part.fields, found, index * found.width + first, index)
          : part.template.resolve(found.batch, index);
      if (value === undefined) return undefined;
      key += parts.length === 1 ? value : `${value.length}:${value}`;
    }
    return key;
  }
}

function fieldOf(fields: readonly number[], found: LocatedFields, base: number, index: number): string | undefined {
  const { kinds, starts, ends } = found;
  const field = fields.find((item) => kinds[base + item] !== FieldKind.absent);
  if (field === undefined) return undefined;
  const bytes = found.bytesOf(index);
  const start = starts[base + field]!;
  const end = ends[base + field]!;
  switch (kinds[base + field]) {
    case FieldKind.string:
      return stringKey(bytes, start, end);
    case FieldKind.number: {
      const text = numberText(bytes, start, end);
      return SMALL_INTEGER.test(text) ? text : new JsonNumber(text).canonical();
    }
    case FieldKind.object:
    case FieldKind.array:
      return canonical(bytes.subarray(start, end));
    default:
      return numberText(bytes, start, end);
  }
}

/** Returns undefined for invalid UTF-8, because different bytes would decode to the same string. */
function stringKey(bytes: Uint8Array, start: number, end: number): string | undefined {
  const text = readString(bytes, start, end);
  return text.includes("\ufffd") && !isUtf8(bytes.subarray(start, end)) ? undefined : `"${text}`;
}

/** A key that never repeats would only fill the cache. */
function compileRepeatable(text: string, compile: Compile): Template {
  const template = compile(text);
  if (!template.repeatable) throw errors.KEY({ key: text });
  return template;
}

/** Returns undefined for a value without a canonical form, such as invalid UTF-8. */
function canonical(json: Uint8Array): string | undefined {
  try {
    return canonicalJson(parseJson(json)).toString();
  } catch {
    return undefined;
  }
}

/** A numeric segment can be an object key or an array index. */
function candidatePaths(steps: readonly string[]): JsonPath[] {
  const positions = steps.map((step) => (/^\d{1,9}$/.test(step) ? Number(step) : step));
  return positions.some((step) => typeof step === "number") ? [positions, steps] : [steps];
}
