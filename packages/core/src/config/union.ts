import type { SchemaIssue } from "../contract/schema.ts";
import { formatPath, type Path } from "../util/path.ts";

/**
 * Simplifies a union issue. If the value's type or a discriminator selects one variant, returns that variant's issues;
 * otherwise returns one issue that summarizes all variants. The issue's path is relative to `input`.
 */
export function withoutUnions(issue: SchemaIssue, input: unknown): readonly SchemaIssue[] {
  const path = pathOf(issue);
  if (!issue.errors?.length) return [issue];
  const value = valueAt(input, path);
  const variants = issue.errors.map((variant) => variant.flatMap((one) => withoutUnions(one, value)));
  const candidates = variants.filter((variant) => !variant.some((one) => indicatesOtherVariant(one, value)));
  if (candidates.length === 1) return candidates[0]!.map((one) => ({ ...one, path: [...path, ...pathOf(one)] }));
  const reasons = new Set(variants.map((variant) => variant.map(reason).join(", ")));
  return [{ ...issue, message: `none of its forms: ${[...reasons].join("; ")}` }];
}

export function pathOf(issue: SchemaIssue): Path {
  return (issue.path ?? []).map((part) => {
    const key = typeof part === "object" ? part.key : part;
    return typeof key === "number" ? key : String(key);
  });
}

export function valueAt(input: unknown, path: Path): unknown {
  return path.reduce<unknown>((node, key) => (node as Record<string | number, unknown> | null)?.[key], input);
}

/** Returns whether the issue shows that the value was meant for another variant. */
function indicatesOtherVariant(issue: SchemaIssue, value: unknown): boolean {
  const path = pathOf(issue);
  const { code, values = [] } = issue;
  if (code === "invalid_value" && path.length > 0) return path.length === 1 && values.length === 1;
  if (path.length > 0) return false;
  return code === "invalid_value"
    ? !values.some((one) => typeof one === typeof value)
    : /_type$|_union$/.test(code ?? "");
}

function reason(issue: SchemaIssue): string {
  const at = formatPath(pathOf(issue));
  return at === "" ? issue.message : `"${at}" ${issue.message}`;
}
