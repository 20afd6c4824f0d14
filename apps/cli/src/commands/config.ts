import { mkdir, writeFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { exactJson } from "@mqb/config";
import { hostErrors, operations, systemReason } from "@mqb/host";
import { Option } from "commander";
import { CONFIG_OPTIONS, defineCommand, type Invocation, JSON_OPTION } from "../command.ts";
import { EXIT } from "../exit.ts";

const MAX_ORIGIN_COLUMN = 60;

export const configShow = defineCommand<{ readonly origin?: true }>({
  name: "config show",
  summary: "Show every value of the effective configuration",
  description:
    "Merges files, options, variables and defaults as `mqb run` does. Secrets are shown as `***`. If the configuration is invalid, the values are still shown and the exit code is 1.",
  options: [...CONFIG_OPTIONS, new Option("--origin", "show where each value comes from"), JSON_OPTION],
  examples: ["mqb config show mqb.yaml --origin"],
  async run({ options, host, output }) {
    const { values, errors } = await host.execute(operations.configShow, {});
    output.print(values, () => {
      const lines = values.map(({ path, value, secret }) => `${path}: ${secret ? String(value) : exactJson(value)}`);
      const width = Math.min(MAX_ORIGIN_COLUMN, Math.max(0, ...lines.map((line) => line.length)));
      return options.origin ? lines.map((line, index) => `${line.padEnd(width)}  # ${values[index]!.origin}`) : lines;
    });
    for (const { text } of errors) output.notice(`${text}\n`);
    return errors.length > 0 ? EXIT.failed : EXIT.ok;
  },
});

export const schema = defineCommand<{ readonly out: string }>({
  name: "schema",
  summary: "Print the JSON Schema of a configuration for the installed plugins",
  description:
    "For completion and validation in an editor, start the configuration with `# yaml-language-server: $schema=.mqb/schema.json`.",
  options: [
    new Option("-o, --out <path>", "the file to write, or - for standard output").default("-"),
    ...CONFIG_OPTIONS,
  ],
  examples: ["mqb schema --out .mqb/schema.json"],
  run: (invocation) => writeSchema(invocation.options.out, invocation),
});

export async function writeSchema(target: string, { host, output, runtime }: Invocation<unknown>): Promise<void> {
  const text = `${JSON.stringify(await host.execute(operations.configSchema, {}), undefined, 2)}\n`;
  if (target === "-") return output.result(text);
  const path = resolve(runtime.cwd, target);
  try {
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text);
  } catch (error) {
    throw hostErrors.CANNOT_WRITE({ path: target, reason: systemReason(error) });
  }
}

export const toCli = defineCommand({
  name: "to-cli",
  summary: "Print a command line that is equivalent to a configuration",
  description: "Secrets are replaced by environment variables, whose names are printed to standard error.",
  options: [...CONFIG_OPTIONS, JSON_OPTION],
  examples: ["mqb to-cli mqb.yaml"],
  async run({ options, host, output }) {
    const result = await host.execute(operations.toCli, {});
    output.print(result, ({ command }) => [command]);
    if (options.json) return;
    const { required_env: required } = result;
    if (required.length > 0) output.notice(`Required environment variables: ${required.join(", ")}\n`);
  },
});
