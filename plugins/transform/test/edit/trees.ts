/** Random JSON documents as trees that remember their spelling, so that a reference can predict every byte. */
import { integer, pick, type Random } from "@mqb/testkit";

export type Tree = Scalar | Container;

export interface Scalar {
  readonly text: string;
}

export interface Container {
  readonly isArray: boolean;
  children: Child[];
  /** The whitespace before the closing bracket. */
  readonly tail: string;
}

export interface Child {
  /** The whitespace and the comma since the previous value. */
  readonly lead: string;
  /** Undefined in an array. */
  readonly name?: string;
  /** The key and its colon, as they are written. */
  readonly key: string;
  value: Tree;
}

export const NAMES = ["a", "b", "c", "ü", 'q"'];
const SCALARS = [
  ...["0", "-0", "1.50", "1e400", "1700000000", "9007199254740993", "12345678901234567890123.10"],
  ...["null", "true", "false"],
  ...['""', '"x"', '"Zoë 😀"', '"\\u00e9\\/"', '"a\\n\\"b\\\\"', '"\\ud83d\\ude00"', '"\\u001F"', '"1700000000"'],
];

export const isContainer = (tree: Tree | undefined): tree is Container => tree !== undefined && "children" in tree;
export const isObject = (tree: Tree | undefined): tree is Container => isContainer(tree) && !tree.isArray;
export const isArray = (tree: Tree | undefined): tree is Container => isContainer(tree) && tree.isArray;
export const isNull = (tree: Tree): boolean => !isContainer(tree) && tree.text === "null";

export const scalar = (value: unknown): Scalar => ({ text: JSON.stringify(value) });
export const container = (isArray: boolean, children: Child[]): Container => ({ isArray, children, tail: "" });
export const item = (value: Tree): Child => ({ lead: ",", key: "", value });
export const member = (name: string, value: Tree): Child => ({
  lead: ",",
  name,
  key: `${JSON.stringify(name)}:`,
  value,
});

export function print(tree: Tree): string {
  if (!isContainer(tree)) return tree.text;
  const children = tree.children.map(
    ({ lead, key, value }, at) => (at === 0 && lead.includes(",") ? "" : lead) + key + print(value),
  );
  const inner = children.join("") + tree.tail;
  return tree.isArray ? `[${inner}]` : `{${inner}}`;
}

/** Drops whitespace, optional escapes and the earlier values of a repeated key. */
export function compact(tree: Tree): Tree {
  if (!isContainer(tree)) return tree.text.startsWith('"') ? scalar(JSON.parse(tree.text)) : tree;
  if (tree.isArray)
    return container(
      true,
      tree.children.map(({ value }) => item(compact(value))),
    );

  const members = new Map(tree.children.map(({ name, value }) => [name!, compact(value)]));
  return container(
    false,
    Array.from(members, ([name, value]) => member(name, value)),
  );
}

export function repeatsKey(tree: Tree): boolean {
  if (!isContainer(tree)) return false;
  const repeats = !tree.isArray && new Set(tree.children.map(({ name }) => name)).size < tree.children.length;
  return repeats || tree.children.some(({ value }) => repeatsKey(value));
}

/** Most are objects. Half have whitespace, and some have repeated keys, keys in another case, or many members. */
export function randomDocument(random: Random): Tree {
  const isSpaced = random() < 0.5;
  const space = (): string => (isSpaced ? pick(random, ["", "", " ", "\t ", "\n"]) : "");

  function names(): string[] {
    const picked = Array.from({ length: integer(random, 0, 5) }, () => pick(random, NAMES));
    if (random() < 0.03) picked.push(pick(random, ["A", " b", "a_b"]));
    if (random() < 0.02) picked.unshift(...Array.from({ length: 40 }, (_, number) => `k${number}`));
    return random() < 0.04 ? picked : [...new Set(picked)];
  }

  function key(name: string): string {
    const escaped = Array.from(name, (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, "0")}`).join("");
    return `${random() < 0.1 ? `"${escaped}"` : JSON.stringify(name)}${space()}:${space()}`;
  }

  function value(depth: number): Tree {
    const choice = depth === 0 ? random() * 0.32 : random();
    if (depth > 3 || choice > 0.45) return { text: pick(random, SCALARS) };

    const isArray = choice > 0.3;
    const slots = isArray ? Array.from({ length: integer(random, 0, 3) }, () => undefined) : names();
    const children = slots.map((name, at) => ({
      lead: at === 0 ? space() : `${space()},${space()}`,
      ...(name === undefined ? { key: "" } : { name, key: key(name) }),
      value: value(name?.startsWith("k") ? 4 : depth + 1),
    }));
    return { isArray, children, tail: space() };
  }

  return value(0);
}
