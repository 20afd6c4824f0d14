/** The result of checking or repairing state on disk. */
export interface StateReport {
  /** `absent`: nothing has been stored yet. */
  readonly state: "intact" | "absent" | "damaged" | "repaired";
  readonly details: readonly string[];
}

/** Maintenance of the directories in which the `deduplication` middleware stores its keys. */
export interface KeyDirectories {
  /** Returns the directory that a middleware configuration uses, if it stores its keys on disk. */
  locate(config: unknown, route: string, baseDir: string): string | undefined;
  /** Reads every file without changing it. `now` is in Unix milliseconds. */
  check(directory: string, now: number): Promise<StateReport>;
  repair(directory: string): Promise<StateReport>;
}

declare module "@mqb/core/plugin" {
  interface PluginServices {
    readonly keyDirectories: KeyDirectories;
  }
}
