import type { Problem } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import { annotatedMembers } from "../fields/field.ts";
import { annotatedFields, type LintContext, settingOf } from "./context.ts";
import { problem } from "./lint.ts";

/**
 * Warns about a name such as `rows.csv.gz` without a compression setting. URIs infer the codec from the extension;
 * configurations do not. `x-mqb-suffixes` annotates the codec field and `x-mqb-file` the path fields.
 */
export function compressedName({ endpoints }: LintContext): Problem[] {
  return endpoints.flatMap((component) => {
    const { written, field, middlewares } = component;
    const [codecField, suffixes] = annotatedMembers(field, "suffixes")[0] ?? [];
    // The middleware of the same name compresses individual payloads.
    if (codecField === undefined || !isMap(written) || middlewares.some(({ name }) => name === "compression"))
      return [];
    if ((written[codecField] ?? null) !== null) return [];
    return annotatedFields(component, "file").flatMap((name) => {
      const path = settingOf(component, name);
      const [codec, suffix] =
        Object.entries(suffixes as Readonly<Record<string, string>>).find(
          ([, end]) => typeof path === "string" && path.endsWith(end),
        ) ?? [];
      if (codec === undefined) return [];
      const effect = component.side === "input" ? "read as it is, not decompressed" : "written uncompressed";
      const message = `"${name}" of "${component.name}" ends in ${suffix}, but the file is ${effect}: a configuration does not infer compression from the file name`;
      const hint = `write ${codecField}: ${codec}, or ${codecField}: none if this is intended`;
      return [problem("warning", "MQB_LINT_COMPRESSED_NAME", [...component.path, name], message, hint)];
    });
  });
}
