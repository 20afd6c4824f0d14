import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { operations, systemReason } from "@mqb/host";
import { decodeText } from "@mqb/sdk/unstable";
import { Argument } from "commander";
import { CONFIG_OPTIONS, defineCommand, JSON_OPTION } from "../command.ts";
import { cliErrors } from "../errors.ts";
import { EXIT } from "../exit.ts";
import { indent, oneLine } from "../format.ts";

const DEFAULT_FILE = "mqb.test.yaml";

export const test = defineCommand({
  name: "test",
  summary: "Run sample messages through a route",
  description:
    "Each test lists the input messages and the expected output and dead letters. The middlewares run as configured, while sources, sinks and state stores are replaced. The exit code is 1 if a test fails.",
  arguments: [new Argument("[file...]", `files with tests (default: ${DEFAULT_FILE})`)],
  takesYamlFiles: true,
  options: [...CONFIG_OPTIONS, JSON_OPTION],
  examples: ["mqb test", "mqb test -c mqb.yaml tests/*.yaml"],
  async run({ args, host, output, runtime }) {
    const results = [];
    for (const file of args.length > 0 ? args : [DEFAULT_FILE]) {
      const document = await readFile(resolve(runtime.cwd, file))
        .then(decodeText)
        .catch((error: unknown) => {
          throw cliErrors.USAGE({
            message: `cannot read ${file}: ${systemReason(error)}`,
            hint: "see mqb test --help",
          });
        });
      const ofFile = await host.execute(operations.routeTest, { document, source: file }, { signal: runtime.stop });
      results.push(...ofFile.map((result) => ({ file, ...result })));
    }
    const failed = results.filter(({ ok }) => !ok).length;
    output.print(results, (all) => [
      ...all.flatMap(({ ok, route, name, failures }) => [
        oneLine(`${ok ? "ok  " : "FAIL"}  ${route}: ${name}`),
        ...indent(
          failures.map((failure) => oneLine(failure)),
          6,
        ),
      ]),
      `${all.length - failed} passed, ${failed} failed`,
    ]);
    return failed > 0 ? EXIT.failed : EXIT.ok;
  },
});
