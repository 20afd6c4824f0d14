import type { Registry } from "@mqb/core";
import { hostErrors } from "../../errors.ts";
import type { CopyInput } from "./input.ts";
import { partsOf } from "./resume.ts";

type Endpoint = Readonly<Record<string, unknown>>;

/**
 * Applies `--load-mode` or `--overwrite` to a target that supports loads.
 * @returns `plain` is the target without any load mode. Both are `output` itself if it has none.
 * @throws A `config` error if the target does not support the requested mode.
 */
export function withLoadMode(
  output: Endpoint,
  { load_mode: requested, if_exists: flag }: CopyInput,
  registry: Registry,
): { readonly output: Endpoint; readonly plain: Endpoint } {
  const { type, config, definition } = partsOf(output, registry);
  if (requested !== undefined && !definition?.commands?.withLoadMode)
    throw hostErrors.INVALID_INPUT({ message: "--load-mode requires a target that is a SQL table or a collection" });
  if (flag === "overwrite" && requested === "atomic_append")
    throw hostErrors.INVALID_INPUT({ message: "--overwrite cannot be used with --load-mode atomic_append" });
  const apply = (mode: CopyInput["load_mode"]): Endpoint => {
    const changed = definition?.commands?.withLoadMode?.(config, mode) ?? config;
    return changed === config ? output : { ...output, [type]: changed };
  };
  const mode = flag === "overwrite" ? "replace" : requested;
  return { output: mode ? apply(mode) : output, plain: apply(undefined) };
}
