import type { Diagnostic } from "@mqb/core/plugin";
import { diagnosticOf, errors } from "../errors.ts";

/** The name of an option, with dots for a nested one, or its path. */
type Option = string | Diagnostic["path"];

/**
 * Collects the results of a component's `check`, with the common codes.
 * @example
 * const report = new Diagnostics(checkTls(config.tls, ["tls"], "client"));
 * if (config.password && !config.username) report.error("password", "a password requires a user name", "set username");
 * return report.all;
 */
export class Diagnostics {
  readonly all: Diagnostic[];

  constructor(initial: readonly Diagnostic[] = []) {
    this.all = [...initial];
  }

  /** Reports a value that prevents the route from starting. */
  error(option: Option, message: string, hint?: string): void {
    this.add("error", errors.INVALID_CONFIG.code, option, message, hint);
  }

  /** Reports a value that is accepted, but is risky or probably a mistake. */
  warning(option: Option, message: string, hint?: string): void {
    this.add("warning", errors.INVALID_CONFIG.code, option, message, hint);
  }

  /** Reports a consequence of a valid value that the user may not expect. */
  note(option: Option, message: string, hint?: string): void {
    this.add("note", errors.INVALID_CONFIG.code, option, message, hint);
  }

  /** Reports an option that is unused or deprecated. */
  noEffect(option: Option, message: string, hint?: string, level: "warning" | "note" = "warning"): void {
    this.add(level, "MQB_CONFIG_NO_EFFECT", option, message, hint);
  }

  /** Runs `validate`, and reports the `MqbError` that it throws. Other errors are rethrown. */
  attempt(path: Diagnostic["path"], validate: () => unknown): void {
    try {
      validate();
    } catch (error) {
      this.all.push(diagnosticOf(path, error));
    }
  }

  private add(level: Diagnostic["level"], code: string, option: Option, message: string, hint?: string): void {
    const path = typeof option === "string" ? option.split(".") : option;
    this.all.push({ level, path, code, message, ...(hint === undefined ? {} : { hint }) });
  }
}
