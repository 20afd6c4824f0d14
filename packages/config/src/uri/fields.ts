import { type ConfigSchema, isMap, type JsonSchema, jsonSchemaOf } from "@mqb/core/plugin";
import { alternatives, typesOf } from "../json-schema.ts";

/** The values that a URI parameter accepts. */
export interface UriField {
  /** JSON types; empty means any. */
  readonly types: ReadonlySet<string>;
  /** The allowed strings of an enum. */
  readonly choices: readonly string[];
  /** The declared properties of an object. */
  readonly members: ReadonlyMap<string, UriField>;
  /** The field for additional properties. */
  readonly anyMember?: UriField;
  /** Hints for invalid values that users commonly write, from `x-mqb-value-hints`. */
  readonly valueHints?: Readonly<Record<string, unknown>>;
  /** A valid value, for hints. */
  readonly example?: unknown;
}

/** The fields of a configuration, and whether it also accepts a string. */
export interface UriShape {
  readonly fields: ReadonlyMap<string, UriField>;
  readonly text: boolean;
}

/** Limits recursion into self-referencing schemas. */
const MAX_DEPTH = 6;

/** Caches the shape of each definition, because generating a JSON Schema is expensive. */
export class UriShapes {
  private readonly cache = new Map<ConfigSchema, UriShape>();

  of(schema: ConfigSchema): UriShape {
    const cached = this.cache.get(schema);
    if (cached) return cached;
    const shape = shapeOf(schema);
    this.cache.set(schema, shape);
    return shape;
  }
}

function shapeOf(schema: ConfigSchema): UriShape {
  const root = jsonSchemaOf(schema) ?? {};
  const { types, members } = fieldOf(root, root, 0);
  return { fields: members, text: types.has("string") };
}

function fieldOf(schema: JsonSchema, root: JsonSchema, depth: number): UriField {
  const options = alternatives(schema, root);
  const isAnything = options.some((option) => typesOf(option).length === 0);
  const members = new Map<string, UriField>();
  let anyMember: UriField | undefined;
  for (const option of depth < MAX_DEPTH ? options : []) {
    for (const [name, member] of Object.entries(option.properties ?? {})) {
      if (!members.has(name)) members.set(name, fieldOf(member, root, depth + 1));
    }
    const others = option["additionalProperties"];
    if (typeof others === "object" && others !== null) anyMember ??= fieldOf(others as JsonSchema, root, depth + 1);
  }
  const example = exampleOf(schema);
  const valueHints = schema["x-mqb-value-hints"];
  return {
    types: new Set(isAnything ? [] : options.flatMap((option) => typesOf(option))),
    choices: isAnything ? [] : choicesOf(options),
    members,
    ...(isMap(valueHints) ? { valueHints } : {}),
    ...(anyMember ? { anyMember } : {}),
    ...(example === undefined ? {} : { example }),
  };
}

/** The strings that the alternatives list, or none if one of them accepts any string. */
function choicesOf(options: readonly JsonSchema[]): string[] {
  const choices: string[] = [];
  for (const option of options) {
    const listed = option.enum ?? ("const" in option ? [option["const"]] : undefined);
    if (listed) choices.push(...listed.filter((item): item is string => typeof item === "string"));
    else if (typesOf(option).includes("string")) return [];
  }
  return choices;
}

function exampleOf(schema: JsonSchema): unknown {
  const examples = schema["examples"];
  return Array.isArray(examples) ? (examples[0] as unknown) : undefined;
}
