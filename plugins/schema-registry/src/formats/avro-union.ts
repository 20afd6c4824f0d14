import { isJsonArray, isJsonObject, JsonNumber, type JsonObject, type JsonValue } from "@mqb/json";
import type { Converter, JsonKind } from "./avro-scalars.ts";

/** A value that does not fit its type. The path is completed while the error propagates. */
export class Mismatch extends Error {
  readonly path: string[] = [];
}

/** A value that fits several branches of a union. An enclosing union must not take another branch instead. */
class Ambiguity extends Mismatch {}

/**
 * Converts a value for avsc.
 * @param key The field name, map key or array index of the value.
 * @throws {Mismatch}
 */
export function write(node: Converter, json: JsonValue, isDefault: boolean, key?: string): unknown {
  try {
    const value = node.write(json, isDefault);
    if (value === undefined) throw new Mismatch(`must be ${node.expected}`);
    return value;
  } catch (error) {
    if (error instanceof Mismatch && key !== undefined) error.path.unshift(key);
    throw error;
  }
}

export function mismatchAt(key: string, message: string): Mismatch {
  const error = new Mismatch(message);
  error.path.push(key);
  return error;
}

export interface Branch extends Converter {
  readonly name: string;
  /** The name under which avsc wraps a value of this branch. */
  readonly key: string;
}

type Wrapped = Readonly<Record<string, { readonly value: unknown }>>;

/** The result of trying the branches. */
interface Choice {
  readonly value?: Wrapped | undefined;
  /** Why an array or object fits no branch. */
  readonly mismatch?: Pick<Mismatch, "message" | "path"> | undefined;
}

/**
 * In JSON, a union is the value of its branch if the kind of that value identifies the branch. Otherwise it is tagged as
 * in Avro's JSON encoding: `{"bytes": "/wA="}`. A union that can have tags also tags its records and maps, so that
 * they are not mistaken for one.
 */
export function union(declared: readonly Branch[]): Converter<Wrapped> {
  // Some libraries accept a type twice, with different logical types.
  const branches = declared.map((branch, index) => {
    const isRepeated = declared.findIndex(({ name }) => name === branch.name) < index;
    return isRepeated ? { ...branch, name: `${branch.name}.${index}` } : branch;
  });
  const byKey = new Map(branches.map((branch) => [branch.key, branch]));
  const byName = new Map(branches.map((branch) => [branch.name, branch]));
  const kinds = branches.flatMap((branch) => branch.kinds);
  const hasTags = new Set(kinds).size < kinds.length;
  const owners = new Map(kinds.map((kind) => [kind, ownersOf(branches, kind)]));
  /** Without it, a recursive type with several records would be searched in exponential time. */
  const choices = (owners.get("object")?.length ?? 0) > 1 ? new WeakMap<JsonObject, Choice>() : undefined;

  function isPlain(branch: Branch, kind: JsonKind): boolean {
    const candidates = owners.get(kind)!;
    return !hasTags || (kind !== "object" && candidates.length === 1 && candidates[0] === branch);
  }

  function writeTagged(json: JsonObject): Wrapped | undefined {
    if (json.size !== 1 || (!hasTags && owners.has("object"))) return undefined;
    const [name, value] = [...json][0]!;
    const branch = byName.get(name);
    return branch && { [branch.key]: { value: write(branch, value, false, name) } };
  }

  function writePlain(json: JsonValue): Choice {
    const choice = choose(owners.get(kindOf(json)) ?? [], json, false);
    // A number in a string, or a timestamp as an integer, is accepted if no branch of its own kind fits.
    return choice.value || choice.mismatch ? choice : choose(branches, json, false);
  }

  function writeObject(json: JsonObject): Choice {
    const value = writeTagged(json);
    if (value) return { value };
    const choice = choices?.get(json) ?? writePlain(json);
    choices?.set(json, choice);
    return choice;
  }

  return {
    expected: branches.map(({ expected }) => expected).join(" or "),
    kinds,
    read(wrapped) {
      const [key, { value }] = Object.entries(wrapped)[0]!;
      const branch = byKey.get(key)!;
      const json = branch.read(value as never);
      return isPlain(branch, kindOf(json)) ? json : new Map([[branch.name, json]]);
    },
    write(json, isDefault) {
      if (isDefault) return unwrap(choose(branches, json, true));
      return unwrap(isJsonObject(json) ? writeObject(json) : writePlain(json));
    },
  };
}

/** The branches whose values usually have this kind or, if there are none, those whose values exceptionally do. */
function ownersOf(branches: readonly Branch[], kind: JsonKind): Branch[] {
  const usual = branches.filter(({ kinds }) => kinds[0] === kind);
  return usual.length > 0 ? usual : branches.filter(({ kinds }) => kinds.includes(kind));
}

/** @param isDefault Avro gives a default to the first branch that fits. Any other value must fit only one. */
function choose(branches: readonly Branch[], json: JsonValue, isDefault: boolean): Choice {
  const fitting: string[] = [];
  let chosen: Wrapped | undefined;
  let mismatch: Mismatch | undefined;
  for (const branch of branches) {
    try {
      const value = branch.write(json, isDefault);
      if (value === undefined) continue;
      chosen = { [branch.key]: { value } };
      fitting.push(branch.name);
      if (isDefault) break;
    } catch (error) {
      if (!(error instanceof Mismatch) || error instanceof Ambiguity) throw error;
      mismatch ??= error;
    }
  }
  if (fitting.length <= 1) return { value: chosen, mismatch };
  throw new Ambiguity(`fits the union branches ${fitting.join(" and ")}; name one, as in {"${fitting[0]}": …}`);
}

function unwrap({ value, mismatch }: Choice): Wrapped | undefined {
  if (value || !mismatch) return value;
  // A copy, because the choice may be used again and the path grows as the error propagates.
  const error = new Mismatch(mismatch.message);
  error.path.push(...mismatch.path);
  throw error;
}

function kindOf(json: JsonValue): JsonKind {
  if (json === null) return "null";
  if (json instanceof JsonNumber) return "number";
  if (isJsonArray(json)) return "array";
  return typeof json as JsonKind;
}
