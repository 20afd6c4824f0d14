/** Describes the table that `edit` makes of another. */
import { isTemplate } from "@mqb/sdk";
import type { TableDescription } from "@mqb/sdk/tables";
import { type Copies, describeCopies, renameKeys } from "../renames.ts";
import { exactPath, parsePattern } from "./field-patterns.ts";
import type { EditSettings } from "./options.ts";
import { copiedPath } from "./setters.ts";

const TIMESTAMP = { kind: "timestamp", precision: 6, utc: true } as const;

/** The top-level fields that the settings change. A path into a field changes that field. */
interface FieldChanges {
  readonly copiesOf: Copies;
  /** Written by `set` or `compute`. */
  readonly assigned: readonly string[];
  /** Written or rewritten by any option. */
  readonly replaced: readonly string[];
  /** Hashed or masked as a whole. */
  readonly obscured: readonly string[];
  readonly times: readonly string[];
  readonly stillUnique: readonly string[];
}

export function fieldChanges({ set, compute, epoch, hash, mask, remove }: EditSettings): FieldChanges {
  const topLevel = (paths: readonly string[]): string[] => paths.map((text) => String(parsePattern(text)[0]));
  const whole = (paths: readonly string[]): string[] =>
    topLevel(paths.filter((text) => parsePattern(text).length === 1));
  const removed = whole(remove);
  const rewritten = topLevel([...Object.keys(epoch), ...hash, ...mask, ...remove]);
  const assigned = topLevel([...Object.keys(set), ...Object.keys(compute)]);
  const copies = Object.entries(set).flatMap(([text, value]) => {
    const [name, ...inner] = parsePattern(text);
    const source = typeof value === "string" ? copiedPath(value, process.env) : undefined;
    const isExact = inner.length === 0 && source?.length === 1 && assigned.filter((one) => one === name).length === 1;
    return isExact && !rewritten.includes(String(name)) ? [{ name: String(name), source: String(source[0]) }] : [];
  });
  const changed = [...assigned, ...rewritten];
  const copiesOf: Copies = (field) => [
    ...(changed.includes(field) ? [] : [field]),
    ...copies.filter(({ source }) => source === field).map(({ name }) => name),
  ];
  const kept = (names: readonly string[]): string[] => names.filter((name) => !removed.includes(name));
  const obscured = kept(whole([...hash, ...mask]));
  const otherwiseChanged = [...assigned, ...topLevel([...mask, ...remove])];
  const times = kept(whole(Object.keys(epoch))).filter((name) => !obscured.includes(name));
  // Distinct values have distinct hashes and times.
  const stillUnique = [...whole(hash), ...times].filter((name) => !otherwiseChanged.includes(name));
  return {
    copiesOf,
    assigned: kept(assigned),
    replaced: kept(changed),
    obscured,
    times,
    stillUnique,
  };
}

/** Counts the optional fields of `expect` as present in each file, so that no later step reports a file without them. */
export function withOptionalFields(table: TableDescription, { expect }: EditSettings): TableDescription {
  const optional = expect.filter((text) => !isTemplate(text)).map((text) => String(parsePattern(text)[0]));
  const headers = table.headers?.map(({ file, fields }) => ({ file, fields: [...fields, ...optional] }));
  return headers ? { ...table, headers } : table;
}

export function describe(received: TableDescription, settings: EditSettings): TableDescription {
  const table = describeEdited(received, settings);
  if (settings.keep.length === 0) return table;
  const paths = settings.keep.map(exactPath);
  const whole = (name: string): string[] => (paths.some((path) => path.length === 1 && path[0] === name) ? [name] : []);
  const fields = [...new Set(paths.map(([name]) => String(name)))];
  const kept = describeCopies(table, whole, fields);
  return { ...kept, fields, columns: fields.flatMap((name) => kept.columns.filter((column) => column.name === name)) };
}

function describeEdited(received: TableDescription, settings: EditSettings): TableDescription {
  const input = settings.wrap == null ? received : describeWrapped(received, settings.wrap);
  const renames = new Map(Object.entries(settings.rename));
  const table = renames.size === 0 ? input : describeCopies(input, (name) => [renames.get(name) ?? name], []);
  const { copiesOf, assigned, replaced, obscured, times, stillUnique } = fieldChanges(settings);
  if (replaced.length + settings.remove.length === 0) return table;
  const edited = describeCopies(table, copiesOf, assigned, replaced);
  // Digits and asterisks must not be taken for another type.
  const strings = obscured
    .filter((name) => edited.fields!.includes(name))
    .map((name) => ({ name, type: { kind: "string" as const }, nullable: true }));
  // The strings of a change stream or a collection are not inspected for times.
  const timestamps = times
    .filter((name) => edited.fields!.includes(name))
    .map((name) => ({ name, type: TIMESTAMP, nullable: true }));
  const nameOf = (name: string): string | undefined => (stillUnique.includes(name) ? name : copiesOf(name)[0]);
  const key = table.primaryKey.map(nameOf);
  return {
    ...edited,
    columns: [
      ...edited.columns,
      ...new Map([...strings, ...timestamps].map((column) => [column.name, column])).values(),
    ],
    primaryKey: edited.primaryKey.length === 0 && key.every((name) => name !== undefined) ? key : edited.primaryKey,
    uniqueKeys: renameKeys(table.uniqueKeys, nameOf),
  };
}

function describeWrapped({ name }: TableDescription, field: string): TableDescription {
  return { name, columns: [{ name: field, type: { kind: "string" }, nullable: true }], primaryKey: [] };
}
