import { compileFields, type FieldFinder, FieldKind } from "@mqb/json";
import { type MessageBatch, percentDecode } from "@mqb/sdk";
import { type ColumnDescription, type ColumnType, formatDate, readDateTime } from "@mqb/sdk/tables";
import { fieldsFrom, NULL_PATH_VALUE, slabBatch } from "@mqb/sdk/unstable";

const COMMA = 0x2c;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const SPACE = 0x20;
const DATE_LENGTH = "2026-01-31".length;

type Kind = "integer" | "date" | "string";

const TYPES: Readonly<Record<Kind, ColumnType>> = {
  integer: { kind: "integer", bits: 64 },
  date: { kind: "date" },
  string: { kind: "string" },
};

/** The values of the `name=value` folders of a path. The innermost folder of a name wins. */
function valuesOf(folder: string): Map<string, string | null> {
  const values = new Map<string, string | null>();
  for (const segment of folder.split("/")) {
    const at = segment.indexOf("=");
    if (at <= 0) continue;
    const value = segment.slice(at + 1);
    values.set(percentDecode(segment.slice(0, at)), value === NULL_PATH_VALUE ? null : percentDecode(value));
  }
  return values;
}

/** The narrowest kind that formats the value as the same text. */
function kindOf(value: string): Kind {
  if (/^(?:0|-?[1-9]\d{0,18})$/.test(value) && BigInt.asIntN(64, BigInt(value)) === BigInt(value)) return "integer";
  const date = value.length === DATE_LENGTH ? readDateTime(value) : undefined;
  const isDate = date !== undefined && formatDate(date.days) === value;
  return isDate ? "date" : "string";
}

/** The Hive partition columns of a data set. A column has a type only if the values of all folders have it. */
export class Partitions {
  /** `undefined` while a column has only nulls. */
  private readonly kinds = new Map<string, Kind | undefined>();

  /** @returns The name of a column whose type changed, if any. */
  add(folders: Iterable<string>): string | undefined {
    const before = new Map(this.kinds);
    for (const folder of new Set(folders)) {
      for (const [name, value] of valuesOf(folder)) {
        const known = this.kinds.get(name);
        const kind = value === null ? known : kindOf(value);
        this.kinds.set(name, known === undefined || known === kind ? kind : "string");
      }
    }
    return [...before].find(([name, kind]) => kind !== undefined && this.kinds.get(name) !== kind)?.[0];
  }

  get columns(): ColumnDescription[] {
    return Array.from(this.kinds, ([name, kind = "string"]) => ({ name, type: TYPES[kind], nullable: true }));
  }

  /** Returns `undefined` if the data set has no partitions. A column that this folder lacks is null. */
  fieldsOf(folder: string): PartitionFields | undefined {
    if (this.kinds.size === 0) return undefined;
    const values = valuesOf(folder);
    const members = this.columns.map(({ name, type }) => {
      const value = values.get(name) ?? null;
      return `${JSON.stringify(name)}:${type.kind === "integer" ? value : JSON.stringify(value)}`;
    });
    return new PartitionFields([...this.kinds.keys()], members);
  }
}

/** Appends the partition values of one file to its records. */
export class PartitionFields {
  private readonly finder: FieldFinder;
  private readonly members: readonly Buffer[];
  private readonly maxGrowth: number;

  constructor(names: readonly string[], members: readonly string[]) {
    this.finder = compileFields(names.map((name) => [name]));
    this.members = members.map((member) => Buffer.from(member));
    this.maxGrowth = this.members.reduce((sum, { length }) => sum + length + 1, 0);
  }

  /** A record keeps a field that it already has. `others` counts the payloads that are not JSON objects, which are unchanged. */
  addTo(batch: MessageBatch): { readonly batch: MessageBatch; readonly others: number } {
    const { finder, members } = this;
    const bytes = Buffer.alloc(batch.byteLength + batch.length * this.maxGrowth);
    const starts = new Uint32Array(batch.length);
    const ends = new Uint32Array(batch.length);
    let others = 0;
    let at = 0;
    for (let index = 0; index < batch.length; index++) {
      const payload = batch.payload(index);
      starts[index] = at;
      bytes.set(payload, at);
      at += payload.length;
      if (finder.find(payload, 0, payload.length) && finder.root === FieldKind.object) {
        at = bytes.lastIndexOf(CLOSE_OBJECT, at - 1);
        while (bytes[at - 1]! <= SPACE) at -= 1;
        for (let column = 0; column < members.length; column++) {
          if (finder.kinds[column] !== FieldKind.absent) continue;
          if (bytes[at - 1] !== OPEN_OBJECT) bytes[at++] = COMMA;
          at += members[column]!.copy(bytes, at);
        }
        bytes[at++] = CLOSE_OBJECT;
      } else others += 1;
      ends[index] = at;
    }
    return { batch: slabBatch({ bytes, starts, ends }, fieldsFrom(batch), batch.shared), others };
  }
}
