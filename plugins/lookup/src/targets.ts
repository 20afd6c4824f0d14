import { type BatchFields, depthError, FieldKind, formatPath, JsonEditor, type JsonPath } from "@mqb/json";
import type { MqbError } from "@mqb/sdk";
import type { ByteSink } from "@mqb/sdk/unstable";
import { errors } from "./errors.ts";

/** The field into which one lookup writes. */
interface Target {
  readonly path: JsonPath;
  readonly lookup: number;
}

/** An object on the way to a target. */
interface Parent {
  readonly path: JsonPath;
  /** The first target inside it, for errors. */
  readonly into: string;
}

/** The target fields of several lookups. All other bytes of a payload are preserved. */
export class Targets {
  /** The fields that `found` must begin with: the parents, then the targets at the top level. */
  readonly fields: readonly JsonPath[];
  private readonly targets: readonly Target[];
  private readonly parents: readonly Parent[];
  private readonly document = new JsonEditor();

  /** The paths must not overlap. */
  constructor(paths: readonly JsonPath[]) {
    this.targets = groupedByParent(paths.map((path, lookup) => ({ path, lookup })));

    const parents = new Map<string, Parent>();
    for (const { path } of this.targets) {
      for (let depth = 0; depth < path.length; depth++) {
        const parent = path.slice(0, depth);
        const name = JSON.stringify(parent);
        if (!parents.has(name)) parents.set(name, { path: parent, into: formatPath(path) });
      }
    }
    this.parents = [...parents.values()];

    const topLevel = paths.filter((path) => path.length === 1);
    this.fields = [...this.parents.map(({ path }) => path), ...topLevel];
  }

  /** Returns an error if a parent of a target is not an object. */
  validate(found: BatchFields, index: number): MqbError | undefined {
    found.at(index);
    for (let field = 0; field < this.parents.length; field++) {
      const { path, into } = this.parents[field]!;
      const kind = found.kind(field);
      if (kind === FieldKind.object || (kind === FieldKind.absent && path.length > 0)) continue;

      return kind === FieldKind.absent
        ? (depthError(found.bytes.subarray(found.payloadStart, found.payloadEnd)) ?? errors.NOT_JSON({ into }))
        : errors.NOT_AN_OBJECT({ into, at: formatPath(path) });
    }
    return undefined;
  }

  /** Writes a valid payload with one value per lookup; `undefined` leaves the field as it is. */
  write(found: BatchFields, index: number, values: readonly (Uint8Array | undefined)[], out: ByteSink): void {
    const { document } = this;
    found.at(index);
    if (this.areAllNew(found)) document.extend(found.bytes, found.payloadStart, found.payloadEnd);
    else document.locate(found.bytes, found.payloadStart, found.payloadEnd);

    for (const { path, lookup } of this.targets) if (values[lookup]) document.set(path, values[lookup]);
    document.write(out);
  }

  /** Forgets the last payload, so that its batch can be collected. */
  clear(): void {
    this.document.clear();
  }

  /** Whether the current payload has none of the fields, except for the first, which is the payload itself. */
  private areAllNew(found: BatchFields): boolean {
    for (let field = 1; field < this.fields.length; field++) if (found.kind(field) !== FieldKind.absent) return false;
    return true;
  }
}

/** Orders targets as new fields are written: those with the same parent together, at the place of the first. */
function groupedByParent(targets: readonly Target[], depth = 0): readonly Target[] {
  if (targets.length === 1) return targets;

  const groups = Map.groupBy(targets, ({ path }) => path[depth]);
  return [...groups.values()].flatMap((group) => groupedByParent(group, depth + 1));
}
