import type { JsonPath } from "@mqb/json";
import type { FieldReference } from "@mqb/sdk/unstable";
import type { Node } from "../syntax/tree.ts";

/** The distinct message fields that an expression reads, collected during compilation. */
export class Fields {
  readonly paths: JsonPath[] = [];
  /** The slots that are parsed as numbers. */
  readonly numbers: number[] = [];
  /** The fields and metadata keys that are read, by their names in the expression. */
  readonly references = new Map<string, FieldReference>();
  /** The names that have a default or are compared with null. */
  readonly optional = new Set<string>();
  /** The names that are compared or combined with a number. */
  readonly numeric = new Set<string>();
  /** Whether `$root`, the entire payload, is read. */
  readsRoot = false;

  get referenced(): FieldReference[] {
    return Array.from(this.references.values(), (one) => ({
      ...one,
      isOptional: this.optional.has(one.name),
      ...(this.numeric.has(one.name) && { isNumeric: true }),
    }));
  }

  /** Whether the expression can be evaluated without a JSON object, because each field has metadata as its fallback. */
  get hasOnlyMetadata(): boolean {
    return !this.readsRoot && [...this.references.values()].every(({ key }) => key !== undefined);
  }

  /** The slot of a path. */
  slot(path: JsonPath): number {
    const index = this.paths.findIndex(
      (other) => other.length === path.length && other.every((step, at) => step === path[at]),
    );
    return index >= 0 ? index : this.paths.push(path) - 1;
  }

  /** Returns a slot's index in `numbers`. */
  number(slot: number): number {
    const index = this.numbers.indexOf(slot);
    return index >= 0 ? index : this.numbers.push(slot) - 1;
  }
}

/** The root and constant keys of a member chain: `order.items[0]` is `order` and two steps. */
export interface Chain {
  readonly name: string;
  readonly path: (string | number)[];
}

/** Returns the node as a member chain, or undefined. */
export function chainOf(node: Node): Chain | undefined {
  if (node.type === "name") return { name: node.name, path: [] };
  if (node.type !== "member") return undefined;
  const chain = chainOf(node.of);
  const step = constantStep(node.key);
  if (!chain || step === undefined) return undefined;
  chain.path.push(step);
  return chain;
}

function constantStep(key: Node): string | number | undefined {
  if (key.type === "literal" && typeof key.value === "string") return key.value;
  if (key.type === "number" && /^\d{1,9}$/.test(key.text)) return Number(key.text);
  return undefined;
}
