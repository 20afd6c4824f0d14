/** `edit` and `flatten` on trees, one option after the other and without regard to speed. */
import { createHash } from "node:crypto";
import { canonicalJson, parseJson } from "@mqb/json";
import { readUnixTime } from "@mqb/sdk/tables";
import {
  type Child,
  compact,
  container,
  isArray,
  isContainer,
  isNull,
  isObject,
  item,
  member,
  print,
  repeatsKey,
  scalar,
  type Tree,
} from "./trees.ts";

/** `*` stands for each item of an array. */
export type Path = readonly (string | number)[];

export interface Options {
  readonly rename: ReadonlyMap<string, string>;
  /** Each sets a path to a number, or to a copy of a top-level field. */
  readonly set: readonly (readonly [Path, number | { readonly copy: string }])[];
  readonly epoch: readonly Path[];
  readonly hash: readonly Path[];
  readonly mask: readonly Path[];
  readonly remove: readonly Path[];
  readonly keep: readonly Path[];
}

/** Its message is a part of the real error. */
export class Rejected extends Error {}

const NULL = scalar(null);
const childOf = (tree: Tree | undefined, step: string | number): Child | undefined => {
  if (typeof step === "number") return isArray(tree) ? tree.children[step] : undefined;
  return isObject(tree) ? tree.children.find(({ name }) => name === step) : undefined;
};

/** What a change event says about its row. A delete has the key `{"id":1}`, which no option names. */
export type Change =
  | { readonly operation: "insert" | "delete" }
  | { readonly operation: "update"; readonly unchanged: readonly string[] };

export interface Result {
  readonly payload: string;
  /** The fields that an update still omits. */
  readonly unchanged?: readonly string[];
}

export const DELETED_KEY = '{"id":1}';

export function editByReference(received: Tree, options: Options, change: Change | undefined): Result {
  if (change?.operation === "update") return editUpdate(received, options, change.unchanged);
  if (change?.operation === "delete") return { payload: editDelete(received, options) };
  return { payload: editRow(received, options, change !== undefined) };
}

/** @param skipped The entries of `set` that depend on a value which an update omits. */
function editRow(received: Tree, options: Options, isChange: boolean, skipped: Options["set"] = []): string {
  if (repeatsKey(received)) throw new Rejected("duplicate key");

  const tree = options.rename.size > 0 ? rename(received, options.rename) : structuredClone(received);
  setFields(
    tree,
    options.set.filter((entry) => !skipped.includes(entry)),
  );
  if (isObject(tree))
    tree.children = tree.children.filter(
      ({ name }) => !skipped.some(([path]) => path.length === 1 && path[0] === name),
    );

  const times = options.epoch.flatMap((path) =>
    find(tree, path).map(([, child]) => [child, toInstant(child.value)] as const),
  );
  for (const [child, value] of times) child.value = value;

  hideFields(tree, options);
  return print(options.keep.length > 0 ? select(compact(tree), options.keep, isChange)! : tree);
}

/** A copy of an omitted value is omitted too. A field that would be only partly known rejects the update. */
function editUpdate(received: Tree, options: Options, unchanged: readonly string[]): Result {
  const { set, remove, keep } = options;
  const hasValue = (row: Tree, name: string | number) => !isNull(childOf(row, name)?.value ?? NULL);
  const omitted: Path = unchanged
    .filter((name) => !hasValue(compact(received), name))
    .map((name) => options.rename.get(name) ?? name);

  if (options.rename.size > 0 && repeatsKey(received)) throw new Rejected("duplicate key");
  const row = options.rename.size > 0 ? rename(received, options.rename) : compact(received);
  const skipped = set.filter(
    ([path, source]) =>
      (typeof source !== "number" && omitted.includes(source.copy)) || (path.length > 1 && omitted.includes(path[0]!)),
  );
  for (const [path, source] of skipped) {
    const readsKnownValue = typeof source !== "number" && !omitted.includes(source.copy);
    const hasSibling = set.some((other) => other[0][0] === path[0] && !skipped.includes(other));
    if (readsKnownValue || hasSibling || (path.length > 1 && hasValue(row, path[0]!)))
      throw new Rejected("needs a value that the update omits");
  }

  const names = [
    ...omitted.filter((name) => !set.some(([path]) => path[0] === name)),
    ...skipped.map(([path]) => path[0]),
  ];
  const isWritten = (name: unknown) =>
    !remove.some((path) => path.length === 1 && path[0] === name) &&
    (keep.length === 0 || keep.some((path) => path[0] === name));
  return {
    payload: editRow(received, options, true, skipped),
    unchanged: [...new Set(names)].filter(isWritten).map(String),
  };
}

/** A delete must reach the sink, so its key replaces a row that cannot be edited. `keep` drops the key's column. */
function editDelete(received: Tree, options: Options): string {
  const losesKey = options.keep.length > 0;
  if (losesKey && options.mask.length > 0) throw new Rejected("which is in the key");

  try {
    return editRow(received, options, true);
  } catch (error) {
    if (!(error instanceof Rejected)) throw error;
    return losesKey ? JSON.stringify({ _mqb_key: digest(scalar(DELETED_KEY)) }) : DELETED_KEY;
  }
}

export function flattenByReference(tree: Tree): Result {
  if (!isObject(tree)) throw new Rejected("it requires a JSON object");

  const fieldsOf = (value: Tree, name: string): Child[] =>
    isObject(value) && value.children.length > 0
      ? value.children.flatMap((child) => fieldsOf(child.value, `${name}_${child.name}`))
      : [member(name, value)];
  const { children } = compact(tree) as typeof tree;
  const flat = container(
    false,
    children.flatMap(({ name, value }) => fieldsOf(value, name!)),
  );
  if (repeatsKey(flat)) throw new Rejected("two fields become");
  return { payload: print(flat) };
}

function rename(tree: Tree, renames: Options["rename"]): Tree {
  if (!isObject(tree)) throw new Rejected("rename requires a JSON object");

  const renamed = container(
    false,
    tree.children.map(({ name, value }) => member(renames.get(name!) ?? name!, compact(value))),
  );
  if (repeatsKey(renamed)) throw new Rejected("cannot rename");
  return renamed;
}

function setFields(tree: Tree, entries: Options["set"]): void {
  if (!entries.every(([path]) => isSettable(tree, path))) throw new Rejected("cannot set");

  const values = entries.map(([, source]) =>
    typeof source === "number" ? scalar(source) : structuredClone(childOf(tree, source.copy)?.value ?? NULL),
  );
  for (const [at, [path]] of entries.entries()) {
    let child = item(tree);
    for (const step of path) {
      if (!isContainer(child.value)) child.value = container(false, []);
      const parent = child.value;
      child = childOf(parent, step) ?? member(String(step), NULL);
      if (!parent.children.includes(child)) parent.children.push(child);
    }
    child.value = values[at]!;
  }
}

function isSettable(tree: Tree | undefined, [step, ...rest]: Path): boolean {
  if (step === undefined) return true;
  if (tree === undefined || isNull(tree)) return [step, ...rest].every((one) => typeof one === "string");

  const child = childOf(tree, step);
  return (typeof step === "string" ? isObject(tree) : child !== undefined) && isSettable(child?.value, rest);
}

/**
 * Returns the matches of a path with their parents.
 * @param visit If given, a name also applies to each item of an array, and this is called for each object on the way.
 */
function find(tree: Tree, path: Path, visit?: (object: Tree, name: string) => void): [Tree, Child][] {
  const [step, ...rest] = path;
  const follow = (child: Child): [Tree, Child][] =>
    rest.length === 0 ? [[tree, child]] : find(child.value, rest, visit);
  if (step === "*") return isArray(tree) ? tree.children.flatMap(follow) : [];
  if (visit && typeof step === "string") {
    if (isArray(tree)) return tree.children.flatMap(({ value }) => find(value, path, visit));
    visit(tree, step);
  }

  const child = childOf(tree, step!);
  return child ? follow(child) : [];
}

function hideFields(tree: Tree, { hash, mask, remove, rename }: Options): void {
  const checkSpelling = (isRemoval: boolean) => (object: Tree, name: string) => {
    if (!isObject(object) || (isRemoval && childOf(object, name))) return;
    if (object.children.some((child) => child.name !== name && child.name!.trim().toLowerCase() === name))
      throw new Rejected("MQB_FIELD_MISSPELLED");
  };
  for (const [from, to] of rename) {
    if ([...hash, ...mask].some(([first]) => first === to)) checkSpelling(false)(tree, from);
    if (remove.some(([first]) => first === to)) checkSpelling(true)(tree, from);
  }

  // All three see the document as it was before any of them.
  const replacements = (paths: readonly Path[], hide: (value: Tree) => string) =>
    paths
      .flatMap((path) => find(tree, path, checkSpelling(false)))
      .filter(([, { value }]) => !isNull(value))
      .map(([, child]) => [child, scalar(hide(child.value))] as const);
  const hidden = [...replacements(hash, digest), ...replacements(mask, asterisks)];
  const removed = remove.flatMap((path) => find(tree, path, checkSpelling(true)));

  for (const [child, value] of hidden) child.value = value;
  for (const [parent, child] of removed) {
    if (isObject(parent)) parent.children = parent.children.filter((other) => other !== child);
    else child.value = NULL;
  }
}

function select(tree: Tree | undefined, paths: readonly Path[], isChange: boolean): Tree | undefined {
  if (tree === undefined && isChange) return undefined;
  if (paths.some((path) => path.length === 0)) return tree ?? NULL;
  if (isArray(tree))
    return container(
      true,
      tree.children.map(({ value }) => item(select(value, paths, isChange)!)),
    );

  const members = [...Map.groupBy(paths, ([name]) => String(name))].flatMap(([name, group]) => {
    const value = select(
      childOf(tree, name)?.value,
      group.map((path) => path.slice(1)),
      isChange,
    );
    return value ? [member(name, value)] : [];
  });
  return container(false, members);
}

function textOf(tree: Tree): string {
  if (isContainer(tree)) return canonicalJson(parseJson(Buffer.from(print(tree)))).toString();
  return tree.text.startsWith('"') ? JSON.parse(tree.text) : tree.text;
}

function digest(tree: Tree): string {
  return createHash("sha256").update(textOf(tree)).digest("hex");
}

function asterisks(tree: Tree): string {
  return isContainer(tree) || /^(?:true|false)$/.test(tree.text) ? "****" : "*".repeat([...textOf(tree)].length);
}

function toInstant(tree: Tree): Tree {
  if (isNull(tree) || textOf(tree) === "") return NULL;

  const instant = readUnixTime(textOf(tree), "s");
  if (instant === undefined) throw new Rejected("is not a Unix time");
  return scalar(instant.toString());
}
