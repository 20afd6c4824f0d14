import { type Diagnostic, diagnosticOf, isMqbError, type MqbError } from "@mqb/sdk";
import type { SqlxConfig } from "../options/config.ts";
import { invalidConfig } from "../errors.ts";

export type Option = keyof SqlxConfig;

/** Collects the diagnostics of one endpoint. */
export class Report {
  readonly diagnostics: Diagnostic[] = [];
  private readonly config: SqlxConfig;

  constructor(config: SqlxConfig) {
    this.config = config;
  }

  /** Returns the options that are set to something other than `false`. */
  enabled(options: readonly Option[]): Option[] {
    return options.filter((option) => this.config[option] != null && this.config[option] !== false);
  }

  /** Reports what `parse` throws. */
  attempt<T>(option: Option, parse: () => T): T | undefined {
    try {
      return parse();
    } catch (error) {
      if (!isMqbError(error)) throw error;
      this.error(option, error);
      return undefined;
    }
  }

  error(option: Option, error: MqbError): void {
    this.diagnostics.push(diagnosticOf([option], error));
  }

  needs(option: Option, needs: string, field: string = option): void {
    this.error(option, invalidConfig(`${field} needs ${needs}`));
  }

  conflict(option: Option, second: string, reason: string, first: string = option): void {
    this.error(option, invalidConfig(`${first} cannot be combined with ${second}: ${reason}`));
  }

  unsupported(option: Option, reason: string): void {
    this.error(option, invalidConfig(`${option} is not supported: ${reason}`));
  }

  unused(option: Option, cause: string): void {
    const message = `${option} has no effect with ${cause}`;
    this.diagnostics.push({ level: "note", path: [option], code: "MQB_CONFIG_NO_EFFECT", message });
  }
}
