import { defineErrors, errorRow } from "@mqb/core/plugin";

export const cliErrors = defineErrors("MQB_CLI", {
  USAGE: errorRow<{ message: string; hint?: string }>({
    kind: "config",
    message: (p) => p.message,
    hint: (p) => p.hint ?? "see mqb --help",
  }),
  COPY_ARGUMENTS: errorRow<{ message: string }>({
    kind: "config",
    message: (p) => p.message,
    hint: "mqb copy SOURCE TARGET, or mqb copy --from SOURCE --to TARGET",
  }),
  ENV_FILE: errorRow<{ path: string; reason: string }>({
    kind: "config",
    message: (p) => `cannot read ${p.path}: ${p.reason}`,
  }),
  INIT_EXISTS: errorRow<{ path: string }>({
    kind: "config",
    message: (p) => `${p.path} already exists`,
    hint: "choose another file with --out, or overwrite it with --force",
  }),
  ROUTE_NOT_FOUND: errorRow<{ route: string; hint: string }>({
    kind: "config",
    message: (p) => `no running process of this user has a route "${p.route}"`,
    hint: (p) => p.hint,
  }),
  NO_FOLDER: errorRow<Record<string, never>>({
    kind: "config",
    message: () => "the working directory no longer exists",
    hint: "change to an existing directory",
  }),
});
