import type { Runner } from "../../src/index.ts";

/** Captures a suite's tests so that they can be run individually and expected to fail. */
export class CapturedRunner implements Runner {
  readonly tests = new Map<string, () => Promise<void>>();
  private readonly titles: string[] = [];

  readonly describe = (name: string, body: () => void): void => {
    this.titles.push(name);
    body();
    this.titles.pop();
  };

  readonly it = (name: string, _: { readonly timeout: number }, body: () => Promise<void>): void => {
    this.tests.set([...this.titles, name].join(" > "), body);
  };

  /** The test names that contain a substring. */
  named(text: string): string[] {
    return [...this.tests.keys()].filter((name) => name.includes(text));
  }

  /** Runs a test and returns its error, or undefined if it passes. */
  async failure(name: string): Promise<unknown> {
    try {
      await this.tests.get(name)!();
      return undefined;
    } catch (error) {
      return error ?? new Error("thrown: undefined");
    }
  }
}
