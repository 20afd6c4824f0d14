import type { Problem } from "@mqb/core";
import { isMap } from "@mqb/core/plugin";
import { membersMarked } from "../fields/field.ts";
import { problem } from "./lint.ts";
import { fieldsMarked, type Subject, settingOf } from "./subject.ts";

/**
 * Warns about a name such as `rows.csv.gz` without a compression setting. URIs infer the codec from the extension;
 * configurations do not. `x-mqb-suffixes` annotates the codec field and `x-mqb-file` the path fields.
 */
export function compressedName({ endpoints }: Subject): Problem[] {
  return endpoints.flatMap((part) => {
    const { written, field, middlewares } = part;
    const [codecField, suffixes] = membersMarked(field, "suffixes")[0] ?? [];
    // The middleware of the same name compresses individual payloads.
    if (codecField === undefined || !isMap(written) || middlewares.some(({ name }) => name === "compression"))
      return [];
    if ((written[codecField] ?? null) !== null) return [];
    return fieldsMarked(part, "file").flatMap((name) => {
      const path = settingOf(part, name);
      const [codec, suffix] =
        Object.entries(suffixes as Readonly<Record<string, string>>).find(
          ([, end]) => typeof path === "string" && path.endsWith(end),
        ) ?? [];
      if (codec === undefined) return [];
      const done = part.side === "input" ? "read as it is, not decompressed" : "written uncompressed";
      const message = `"${name}" of "${part.name}" ends in ${suffix}, but the file is ${done}: a configuration does not infer compression from the file name`;
      const hint = `write ${codecField}: ${codec}, or ${codecField}: none if this is intended`;
      return [problem("warning", "MQB_LINT_COMPRESSED_NAME", [...part.path, name], message, hint)];
    });
  });
}
