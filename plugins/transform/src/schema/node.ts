import type { JsonValue } from "@mqb/json";
import type { Members } from "./members.ts";

export type TypeName = "null" | "boolean" | "integer" | "number" | "string" | "array" | "object";

/** A node of a compiled schema. Each node corresponds to one location in a document. */
export interface SchemaNode {
  /** Undefined allows any type. */
  readonly type: TypeName | undefined;
  readonly nullable: boolean;
  readonly enum: EnumValues | undefined;
  /** The default as JSON, already coerced to the schema. */
  default: Buffer | undefined;
  /** Undefined if object members are not validated. */
  readonly members: Members<SchemaNode> | undefined;
  /** Undefined if array items are not validated. */
  readonly items: SchemaNode | undefined;
  readonly content: Content | undefined;
}

/** Describes strings that contain a JSON document, with an optional schema. */
export interface Content {
  readonly schema: SchemaNode | undefined;
}

export interface EnumValues {
  readonly values: readonly JsonValue[];
  /** Serialized values, for a fast byte comparison. */
  readonly written: readonly Buffer[];
  readonly text: string;
}

export const ANYTHING: SchemaNode = {
  type: undefined,
  nullable: false,
  enum: undefined,
  default: undefined,
  members: undefined,
  items: undefined,
  content: undefined,
};
