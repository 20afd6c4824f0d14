/**
 * The parts of Standard Schema (standardschema.dev) and Standard JSON Schema that mqb reads. zod 4 implements both; an
 * author may use any library that does.
 */
export interface ConfigSchema<Output = unknown> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
    readonly types?: { readonly input: unknown; readonly output: Output } | undefined;
    readonly jsonSchema?: {
      readonly input: (options: { readonly target: "draft-2020-12" }) => Record<string, unknown>;
    };
  };
}

export type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] };

export interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
  /** Set by zod for unknown keys; the path then names the object that holds them. */
  readonly keys?: readonly string[];
  /** Set by zod: the issue type. */
  readonly code?: string;
  /** Set by zod for a failed union: the issues of each variant, with paths relative to the value. */
  readonly errors?: readonly (readonly SchemaIssue[])[];
  /** Set by zod: the allowed values. */
  readonly values?: readonly unknown[];
}

/**
 * The subset of JSON Schema that mqb reads. Schema metadata may add these annotations, most of them for `mqb check`.
 *
 * On a field:
 * - `secret: true`: the value is redacted.
 * - `x-mqb-endpoint`: a nested endpoint; `"input"`, `"output"` or `"same"` (the parent's side).
 * - `x-mqb-side`: the only side on which the field applies.
 * - `x-mqb-template`: a message template. The value `"required"` marks a destination or key, for which `check` verifies that
 *   the input can provide the metadata.
 * - `x-mqb-field-name: true`: a template for a key. In a short route, a bare name such as `id` means `${payload:id}`, and `a,b`
 *   a list of two, if the field accepts lists.
 * - `x-mqb-expression: true`: an expression. A short route sets the component's option `lenient`, if it has one.
 * - `x-mqb-metadata-key: true`: the name of a metadata key to read. A short route resolves short names such as `topic` in it,
 *   as it does in templates and expressions.
 * - `x-mqb-file`, `x-mqb-store`: a file path or state store URL.
 * - `x-mqb-listens: { side?, when?, unless?, except?, server?, mustDiffer? }`: a listen address (on `side`, if flag `when` is
 *   set and flag `unless` is not, and the value does not match the pattern `except`). Endpoints of one type or `server`
 *   can share it if they differ in an `mustDiffer` field.
 * - `x-mqb-value-hints: { value: hint }`: hints for values that belong to another endpoint type.
 * - `x-mqb-literal-braces: true`: braces have a meaning in this name, so `check` only notes a `{field}` in it.
 * - `x-mqb-type-hint`: the hint for a value of the wrong type.
 * - `x-mqb-send-delay`, `x-mqb-send-timeout`: a send delay or send timeout in milliseconds.
 *
 * On a configuration:
 * - `x-mqb-examples: [options]`: for the route that `mqb describe` shows, which takes the first or the one whose `url` has the
 *   requested scheme. Default: the required fields, with their own `examples`.
 * - `x-mqb-groups: { title: "field field …" }`: the sections of `mqb describe`. `common` comes first, and the other titles name
 *   modes. Fields that are not listed are grouped as connection, source or target.
 * - `x-mqb-option-hints: { "name name …": hint }`: hints for options that users expect and that do not exist, or not on this side.
 * - `x-mqb-position-hint`: how an input in the long form stores its position. Default: the options that `commands.resume` adds.
 * - `x-mqb-default-batch-size`: the sink's preferred batch size.
 * - `x-mqb-source`: detects conflicting readers. `identifiedBy` fields identify the source, `mustMatch` fields must match, `exclusive`
 *   flags need exclusive access, `mustDiffer` fields must differ, `defaults` gives their defaults, and `variant` replaces
 *   these rules if its field `when` is set.
 * - `x-mqb-order: [{ side, others, handles, consequence, level? }]`: required order relative to other middlewares.
 * - `x-mqb-inside: [{ others, unless?, consequence }]`: belongs inside these endpoints rather than around them.
 * - `x-mqb-identity`: the field that defines message identity (default: the message id).
 * - `x-mqb-disables: { field: reason }`: endpoint fields that it makes ineffective.
 * - `x-mqb-credentials-imply-tls: true`: it connects with TLS whenever it has credentials.
 * - `x-mqb-plaintext: { schemes?, tokenSchemes?, localSecrets?, selectedBy? }`: enables the warning that credentials are sent
 *   unencrypted to the host in `url`. Without it, only a `host:port` that has no scheme gets the warning.
 *   - `schemes`: each unencrypted scheme and its remedy, such as `{ acme: "acmes:// or tls.required" }`.
 *   - `tokenSchemes`: the schemes in which a user without a password is a token.
 *   - `localSecrets`: the options whose secret is never sent, such as a signing key.
 *   - `selectedBy`: a regular expression for the `name,value` pair, in any list of client properties, that overrides
 *     `x-mqb-credentials-imply-tls`. Case is ignored.
 * - `x-mqb-sequential`: the reason why it needs `concurrency: 1`.
 * - `x-mqb-splits: true`: it divides each batch among nested outputs.
 * - `x-mqb-target`: the fields that identify the table that an output writes to.
 * - `x-mqb-replies: true`: it replies to the sender.
 */
export interface JsonSchema {
  readonly type?: string | readonly string[];
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly items?: JsonSchema;
  readonly anyOf?: readonly JsonSchema[];
  readonly enum?: readonly unknown[];
  readonly default?: unknown;
  readonly description?: string;
  readonly [keyword: string]: unknown;
}

/** Generating a JSON Schema takes milliseconds, and the checks of one route need it many times. */
const JSON_SCHEMAS = new WeakMap<ConfigSchema, JsonSchema | undefined>();

/**
 * Returns the input JSON Schema (draft 2020-12), or `undefined` if the schema library cannot generate it.
 * The result is shared between callers and must not be modified.
 */
export function jsonSchemaOf(schema: ConfigSchema): JsonSchema | undefined {
  if (!JSON_SCHEMAS.has(schema)) {
    const generated = schema["~standard"].jsonSchema?.input({ target: "draft-2020-12" });
    JSON_SCHEMAS.set(schema, generated as JsonSchema | undefined);
  }
  return JSON_SCHEMAS.get(schema);
}
