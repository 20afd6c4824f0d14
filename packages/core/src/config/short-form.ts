import type { References } from "../contract/definition.ts";
import type { Registry } from "../plugin/registry.ts";
import { type CheckedRoute, checkRoute } from "./check-route.ts";
import type { Path } from "../util/path.ts";
import { Problems } from "./problems.ts";
import { isMap } from "../util/value-type.ts";

/** Whether a route is written with `from`, `steps` and `to`, and not with `input` and `output`. */
export function isShortRoute(raw: unknown): boolean {
  return isMap(raw) && ["from", "steps", "to"].some((key) => Object.hasOwn(raw, key));
}

interface Scope {
  readonly registry: Registry;
  readonly references: References;
  readonly baseDir: string;
}

/** Validates a route in either form. A plugin expands the short form, and its problems get the paths that the user wrote. */
export function checkEitherForm(
  name: string,
  raw: unknown,
  { registry, references, baseDir }: Scope,
): CheckedRoute & { readonly notices?: readonly string[]; readonly writtenPath?: ((path: Path) => Path) | undefined } {
  const uris = registry.service("uris");
  if (!isShortRoute(raw)) return (uris?.check ?? checkRoute)(registry, name, raw, references) as CheckedRoute;
  if (!uris) {
    const problems = new Problems();
    const hint = 'use createBridge of "@mqb/bridge", or write "input" and "output"';
    problems.error("MQB_CONFIG_TYPE", 'a route with "from", "steps" or "to" needs the uris plugin', hint);
    return { problems: problems.list };
  }

  const expansion = uris.route(name, raw, registry, { references, baseDir });
  if (!expansion.config) return { problems: expansion.problems };

  const { plan, problems: validated } = checkRoute(registry, name, expansion.config, references);
  const found = plan ? uris.lint(name, expansion.config, plan, validated) : validated;
  const located = found.map((problem) => ({ ...problem, path: expansion.writtenPath(problem.path) }));
  const problems = [...expansion.problems, ...located];

  if (!plan || problems.some(({ level }) => level === "error")) return { problems };
  return { plan, problems, notices: expansion.notices, writtenPath: (path) => expansion.writtenPath(path) };
}
