/** What the fields of a mapping or an expression mean for the key of a change event, and for the values that an update omits. */
import type { JsonPath } from "@mqb/json";
import type { ObjectMember, ObjectShape } from "@mqb/sdk/unstable";

/** Whether a path leads to the whole value of a field. `_id.$oid` only removes the wrapper of Extended JSON. */
export function isWholeField([first, ...rest]: JsonPath, field: string): boolean {
  return first === field && rest.every((step) => String(step).startsWith("$"));
}

/**
 * Returns the output field that takes the place of a key column: its namesake if that is computed from the key alone and keeps
 * different keys different, or else a copy. Another formula might give two rows the same value.
 */
export function keyField(shape: ObjectShape, column: string, key: readonly string[]): string | undefined {
  const { keepsPayload, members } = shape;
  const namesake = members.get(column);
  if (!namesake && keepsPayload) return column;

  const isCopy = ({ copies }: ObjectMember): boolean => copies !== undefined && isWholeField(copies, column);
  // In `{a: a + b, b: a + b}`, each formula alone could be reversed, but the two together cannot.
  const isStable = (name: string): boolean =>
    name === column || (key.includes(name) && (members.get(name)?.fields ?? []).every((read) => read === name));
  const isComputed = ({ distinguishes = [], fields }: ObjectMember): boolean =>
    distinguishes.includes(column) && fields?.every(isStable) === true;
  if (namesake && (isCopy(namesake) || isComputed(namesake))) return column;

  return [...members].find(([, member]) => isCopy(member))?.[0];
}

/** The output fields of an update that omits fields. */
export interface OmittedOutputs {
  /** They come only from omitted fields, so they are unchanged too. */
  readonly unchanged: readonly string[];
  /** One that needs both omitted and other fields. */
  readonly incomplete: string | undefined;
}

export function omittedOutputs({ keepsPayload, members }: ObjectShape, omitted: readonly string[]): OmittedOutputs {
  const unchanged = keepsPayload ? omitted.filter((name) => !members.has(name)) : [];
  const isOmitted = (name: string): boolean => omitted.includes(name);

  for (const [name, { fields }] of omitted.length > 0 ? members : []) {
    if (fields && !fields.some(isOmitted)) continue;
    if (!fields?.every(isOmitted)) return { unchanged, incomplete: name };
    unchanged.push(name);
  }
  return { unchanged, incomplete: undefined };
}
