import { type ConfigSchema, type JsonSchema, jsonSchemaOf, type SchemaIssue } from "../contract/schema.ts";
import { coreErrors } from "../errors/errors.ts";
import { nearest, suggest } from "./nearest.ts";
import { formatPath, type Path } from "../util/path.ts";
import type { Problems } from "./problems.ts";
import { isRouteField } from "./route-options.ts";
import { pathOf, valueAt, withoutUnions } from "./union.ts";
import { typeName } from "../util/value-type.ts";

/** The number of unknown fields that are reported for one map. */
const MAX_UNKNOWN_FIELDS = 100;

type ValidationResult = { readonly value: unknown } | undefined;

/** Validates a configuration against its schema. Reports every issue and returns `undefined` on failure. */
export function validate(schema: ConfigSchema, config: unknown, name: string, problems: Problems): ValidationResult {
  const input = config ?? {};
  const result = schema["~standard"].validate(input);
  if (result instanceof Promise) {
    result.catch(() => {});
    throw coreErrors.ASYNC_SCHEMA({ what: name });
  }
  if (!result.issues) return { value: result.value };
  for (const issue of result.issues.flatMap((one) => withoutUnions(one, input)))
    report(issue, input, schema, name, problems);
  return undefined;
}

function report(issue: SchemaIssue, input: unknown, schema: ConfigSchema, name: string, problems: Problems): void {
  const path = pathOf(issue);
  const fieldProblems = problems.at(...path);
  const field = formatPath(path);
  if (issue.keys) {
    const known = knownFields(schema, path);
    for (const key of issue.keys.slice(0, MAX_UNKNOWN_FIELDS)) {
      const message = `"${name}" has no field "${[...path, key].join(".")}"`;
      fieldProblems.at(key).error("MQB_CONFIG_UNKNOWN_FIELD", message, fieldHint(key, known));
    }
    return;
  }
  // A string in place of the options is a shorthand, and so is the value of the field that the issue names.
  const value = typeof input === "string" ? input : valueAt(input, path);
  if (value === undefined && path.length > 0) {
    fieldProblems.error("MQB_CONFIG_MISSING", `"${name}" needs the field "${field}"`);
  } else {
    const where = path.length > 0 ? `"${field}" of "${name}"` : `"${name}"`;
    fieldProblems.error("MQB_CONFIG_VALUE", `${where} is ${typeName(value)} that does not fit: ${issue.message}`);
  }
}

function fieldHint(key: string, known: readonly string[]): string {
  if (nearest(key, ["middlewares"])) return `"middlewares" belongs next to the endpoint type, not inside it`;
  if (isRouteField(key)) return `"${key}" is a field of the route, not of an endpoint`;
  return suggest(key, known);
}

function knownFields(schema: ConfigSchema, path: Path): string[] {
  let nodes = formsOf(jsonSchemaOf(schema));
  for (const key of path) nodes = nodes.flatMap((node) => formsOf(node.properties?.[key] ?? node.items));
  return [...new Set(nodes.flatMap((node) => Object.keys(node.properties ?? {})))];
}

function formsOf(node: JsonSchema | undefined): readonly JsonSchema[] {
  const forms = (node?.anyOf ?? node?.["oneOf"] ?? []) as readonly JsonSchema[];
  return node ? [node, ...forms.flatMap(formsOf)] : [];
}
