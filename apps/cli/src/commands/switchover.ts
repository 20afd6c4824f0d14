import { type OutputOf, operations } from "@mqb/host";
import { Argument, Option } from "commander";
import { CONFIG_OPTIONS, defineCommand, integerOption, JSON_OPTION } from "../command.ts";
import { EXIT } from "../exit.ts";
import { indent } from "../format.ts";
import { renderTable } from "./verify.ts";

export const switchover = defineCommand<{
  readonly route?: string;
  readonly quietSecs?: number;
  readonly allowIncomplete?: true;
}>({
  name: "switchover",
  summary: "End a database mirror, so that the application can use its target",
  description:
    "Needs the package @mqb/verify. Stop the application first; the mirror may keep running. The command catches up, compares all rows, checks the target's foreign keys, advances its sequences and auto-increment counters, and removes the mirror's replication slot, publications and state. It exits with 1 and changes nothing if the target lacks a part of the source's schema, such as a default or a sequence, the source still changes, a table differs, a foreign key is violated or a privilege is missing. It can be run again after an interruption.",
  arguments: [
    new Argument("[source]", "the source of the mirror, exactly as for `mqb copy`"),
    new Argument("[target]", "the target of the mirror"),
  ],
  options: [
    new Option("--route <name>", "the mirror's route in the configuration, instead of the arguments"),
    integerOption("--quiet-secs <n>", "how long the source must be unchanged beforehand (default: 3)", 0, 86_400),
    new Option("--allow-incomplete", "switch over although the target lacks parts of the source's schema"),
    new Option("-v, --verbose", "log at the info level"),
    ...CONFIG_OPTIONS,
    JSON_OPTION,
  ],
  examples: [
    "mqb switchover 'postgres-cdc://app@old/shop?tables=public.*' postgres://app@new/shop",
    "mqb switchover -c mqb.yaml --route shop",
  ],
  async run({ args: [source, target], options, host, output, runtime }) {
    const { route, quietSecs, allowIncomplete } = options;
    const input = { source, target, route, quiet_secs: quietSecs, allow_incomplete: allowIncomplete };
    const report = await host.execute(operations.switchover, input, { signal: runtime.stop });
    output.print(report, render);
    return report.outcome === "refused" ? EXIT.failed : EXIT.ok;
  },
});

function render(report: OutputOf<typeof operations.switchover>): string[] {
  const { outcome, tables, problems, statements } = report;
  if (outcome === "refused")
    return [
      ...tables.filter(({ equal }) => !equal).flatMap(renderTable),
      "not switched over; the mirror is intact, and nothing else was changed:",
      ...indent(problems),
      ...(statements.length > 0 ? ["review these statements, and run them in the target:", ...indent(statements)] : []),
    ];
  const rows = tables.reduce((sum, table) => sum + table.source_rows, 0);
  const verified = [`tables: ${tables.length} equal (${rows} rows)`, `foreign keys: ${report.foreign_keys} valid`];
  return [
    ...(outcome === "switched" ? verified : []),
    ...report.counters.map(({ name, next }) => `advanced ${name}: the next value is ${next}`),
    ...report.removed.map((name) => `removed ${name}`),
    ...report.notes.map((note) => `note: ${note}`),
    `${outcome === "switched" ? "switched" : "already switched"} over: the application can write to the target`,
  ];
}
