import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { isMqbError } from "@mqb/core";
import { hostErrors, operations, systemReason } from "@mqb/host";
import { Option } from "commander";
import { defineCommand, type Invocation, PLUGIN_OPTION } from "../command.ts";
import { cliErrors } from "../errors.ts";

interface InitOptions {
  readonly from?: string;
  readonly to?: string;
  readonly name?: string;
  readonly out: string;
  readonly force?: true;
}

const MAX_ATTEMPTS = 3;

export const init = defineCommand<InitOptions>({
  name: "init",
  summary: "Create a configuration file",
  description:
    "On a terminal, missing options are prompted for. `${NAME}` in a URI remains a reference to the environment variable, and secrets in a URI are replaced by such references.",
  options: [
    new Option("--from <source>", "the endpoint URI to read from"),
    new Option("--to <target>", "the endpoint URI to write to"),
    new Option("--name <name>", "the route's name (default: derived from both ends)"),
    new Option("--out <path>", "the file to write, or - for standard output").default("config.yml"),
    new Option("--force", "overwrite an existing file"),
    PLUGIN_OPTION,
  ],
  examples: [
    "mqb init --from orders.csv --to orders.jsonl",
    "mqb init --from 'file:in.jsonl' --to 'file:${DIR}/out.jsonl?format=raw' --name orders --out mqb.yaml",
  ],
  async run(invocation) {
    const { options, host, output, runtime } = invocation;
    const file = options.out === "-" ? undefined : options.out;
    if (file !== undefined && !options.force && existsSync(resolve(runtime.cwd, file)))
      throw cliErrors.INIT_EXISTS({ path: file });
    const { text, variables } = await host.execute(operations.init, { ...(await prompt(invocation)), file });
    if (file === undefined) output.result(text);
    else {
      await writeFile(resolve(runtime.cwd, file), text, { flag: options.force ? "w" : "wx" }).catch(
        (error: unknown) => {
          throw hostErrors.CANNOT_WRITE({ path: file, reason: systemReason(error) });
        },
      );
      output.notice(`wrote ${file}; next: mqb check -c ${file}, then mqb run -c ${file}\n`);
    }
    if (variables.length > 0)
      output.notice(`secrets are not written: set ${variables.join(", ")} to the values as they appeared in the URI\n`);
  },
});

/** Prompts for the missing options. Each answer is validated immediately. */
async function prompt({ options, host, output, runtime: { ask } }: Invocation<InitOptions>) {
  if (options.from !== undefined && options.to !== undefined)
    return { from: options.from, to: options.to, name: options.name };
  if (!ask) {
    const missing = (["from", "to"] as const).filter((key) => options[key] === undefined).map((key) => `--${key}`);
    const message = `${missing.join(" and ")} ${missing.length === 1 ? "is" : "are"} missing`;
    throw cliErrors.USAGE({ message, hint: "mqb init --from orders.csv --to orders.jsonl" });
  }
  const askUri = async (
    given: string | undefined,
    question: string,
    route: (uri: string) => { from: string; to: string },
  ) => {
    for (let attempt = 1; ; attempt++) {
      const uri = given ?? (await ask(question)).trim();
      try {
        await host.execute(operations.init, route(uri));
        return uri;
      } catch (error) {
        if (given !== undefined || attempt === MAX_ATTEMPTS || !isMqbError(error)) throw error;
        output.error(error);
      }
    }
  };
  const from = await askUri(options.from, "Source URI (such as in.jsonl): ", (uri) => ({ from: uri, to: "null:" }));
  const to = await askUri(options.to, "Target URI (such as out.jsonl): ", (uri) => ({ from, to: uri }));
  return { from, to, name: options.name ?? ((await ask("Route name [from both ends]: ")).trim() || undefined) };
}
