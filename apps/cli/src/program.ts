import { shellQuoted } from "@mqb/config";
import { Command, CommanderError, Option } from "commander";
import { CONFIG_FILE_OPTION, type CommandDefinition, PLUGIN_OPTION } from "./command.ts";
import { cliErrors } from "./errors.ts";
import { indent } from "./format.ts";

export const SUMMARY = "mqb moves messages between brokers, databases, HTTP services and files.";

export const COLOR_OPTION = new Option("--color <when>", "color messages (default: auto)").choices([
  "auto",
  "always",
  "never",
]);

const GROUPS: Readonly<Record<string, string>> = {
  config: "Inspect the configuration",
  plugins: "List and inspect plugins",
  dlq: "List, replay or discard failed messages",
  checkpoint: "Show or change where a route resumes",
  state: "Check or repair state on disk",
};

/** The headings of `mqb --help`, with the first words of their commands. Other commands are only named. */
const HEADINGS: Readonly<Record<string, readonly string[]>> = {
  Run: ["run", "copy"],
  "Build a route": ["init", "list", "describe", "check", "doctor", "test", "explain"],
  Operate: ["status", "top", "tap", "dlq", "checkpoint"],
};

const EXAMPLES = [
  "mqb init --from kafka://localhost:9092/orders \\",
  "  --to 'postgres://localhost/shop?table=orders&key=id' --out mqb.yaml",
  "mqb run --ui",
  "mqb copy kafka://localhost:9092/orders - --last 5",
];

/** A path, but not a URI whose last parameter names such a file. */
const YAML_FILE = /^[^?|]*\.ya?ml$/i;

const DEFAULT_COMMAND = "run";
/** Prefixed to URIs such as `-?format=csv`, which commander would parse as options. Arguments cannot contain it. */
const ESCAPE = "\0";

export interface ParsedCommand {
  readonly definition: CommandDefinition;
  readonly args: readonly string[];
  readonly options: Readonly<Record<string, unknown>>;
}

/**
 * Parses a command line. Help and the version are passed to `print`.
 * @returns The command to run, or `undefined` if help or the version was requested.
 * @throws `MQB_CLI_USAGE`.
 */
export function parseCommandLine(
  argv: readonly string[],
  commands: readonly CommandDefinition[],
  version: string,
  print: (text: string) => void,
): ParsedCommand | undefined {
  let parsed: ParsedCommand | undefined;
  let usage = "";
  const program = new Command("mqb")
    .version(`mqb ${version}`)
    .exitOverride()
    .configureHelp({ helpWidth: 100, subcommandTerm: (command) => command.name() })
    .helpCommand("help [command]", "Show the examples and options of a command")
    .configureOutput({ writeOut: print, writeErr: (text) => void (usage += text), outputError: () => {} });
  program.helpInformation = () => overview(program);

  for (const definition of commands) {
    const command = addCommand(program, definition);
    command.action(() => {
      const options = Object.entries(command.opts()).map(([key, value]) => [key, removeEscape(value)] as const);
      parsed = { definition, args: command.args.map(removeEscape), options: Object.fromEntries(options) };
    });
  }
  for (const command of program.commands) addGroupExamples(command, commands);

  const line = withConfigOption(commandFirst(argv, program), commands).map((argument) =>
    /^-[?|]/.test(argument) ? ESCAPE + argument : argument,
  );
  try {
    // Unlike the built-in help command, this also handles subcommands and rejects unknown names.
    if (line[0] === "help") findCommand(program, line.slice(1)).help();
    program.parse(line, { from: "user" });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    if (error.code === "commander.help" && usage !== "")
      throw cliErrors.USAGE({ message: `"mqb ${line[0]}" requires a subcommand`, hint: `see mqb ${line[0]} --help` });
    if (error.code === "commander.help" || error.exitCode === 0) return undefined;
    throw usageError(error, line);
  }
  return parsed;
}

function addCommand(program: Command, definition: CommandDefinition): Command {
  const { summary, description, examples, isDefault = false } = definition;
  const [first = "", second] = definition.name.split(" ");
  const group = (): Command =>
    program.commands.find((one) => one.name() === first) ?? program.command(first).description(GROUPS[first] ?? "");
  const command = (second === undefined ? program.command(first) : group().command(second, { isDefault }))
    .summary(summary)
    .description(description === undefined ? summary : `${summary}.\n\n${description}`)
    .addHelpText("before", examplesSection(examples));
  if (definition.name === DEFAULT_COMMAND) command.usage("[file] [options]");
  for (const argument of definition.arguments ?? []) command.addArgument(argument);
  const seenOptions = new Map<string, Option>();
  for (const option of [...definition.options, COLOR_OPTION]) {
    command.addOption(option);
    if (option === PLUGIN_OPTION) continue;
    // Commander would keep the last value, which silently ignores a second --filter.
    command.on(`option:${option.name()}`, () => {
      const previous = seenOptions.get(option.attributeName());
      const reason = previous === option ? "is given twice" : `cannot be used with ${previous?.long}`;
      if (previous) throw cliErrors.USAGE({ message: `${option.long} ${reason}` });
      seenOptions.set(option.attributeName(), option);
    });
  }
  return command;
}

/** The text of `mqb --help`. */
function overview({ commands }: Command): string {
  const summaries = new Map(commands.map((command) => [command.name(), command.summary() || command.description()]));
  const listed = Object.values(HEADINGS).flat();
  const nameWidth = Math.max(...listed.map(({ length }) => length));

  const sections = Object.entries(HEADINGS).flatMap(([heading, names]) => [
    `${heading}:`,
    ...indent(names.map((name) => `${name.padEnd(nameWidth)}  ${summaries.get(name)}`)),
    "",
  ]);
  const others = [...summaries.keys()].filter((name) => !listed.includes(name));

  return [
    SUMMARY,
    "",
    "Usage: mqb <command> [options]",
    "",
    ...sections,
    `More: ${others.join(", ")}`,
    "",
    examplesSection(EXAMPLES),
    "Run `mqb <command> --help` for options, and `mqb --version` for the version.",
    "Environment variables and exit codes: docs/reference/cli.md",
    "",
  ].join("\n");
}

/** Gives a group, such as `dlq`, one example of each subcommand. */
function addGroupExamples(command: Command, definitions: readonly CommandDefinition[]): void {
  const subcommands = definitions.filter(({ name }) => name.startsWith(`${command.name()} `));
  const examples = subcommands.flatMap((subcommand) => subcommand.examples.slice(0, 1));
  if (examples.length > 0) command.addHelpText("before", examplesSection(examples));
}

function findCommand(parent: Command, [name, ...rest]: readonly string[]): Command {
  if (name === undefined || name === "help" || name.startsWith("-")) return parent;
  const command = parent.commands.find((one) => one.name() === name);
  if (!command) throw cliErrors.USAGE({ message: `unknown command '${name}'` });
  return findCommand(command, rest);
}

/** Moves the command before the options, as in `mqb -c FILE check`, or adds the default command. */
function commandFirst(argv: readonly string[], program: Command): string[] {
  const { options } = findCommand(program, [DEFAULT_COMMAND]);
  const [index] = operandIndexes(argv, options);
  if (index === undefined)
    return argv.includes("--help") || argv.includes("-h") ? ["--help"] : [DEFAULT_COMMAND, ...argv];

  const group = program.commands.find((command) => command.name() === argv[index]);
  const end = index + (group?.commands.some((command) => command.name() === argv[index + 1]) ? 2 : 1);
  return [...argv.slice(index, end), ...argv.slice(0, index), ...argv.slice(end)];
}

/** Without `--config`, a YAML file as the first argument is the configuration, as in `mqb explain mqb.yaml orders`. */
function withConfigOption(line: readonly string[], commands: readonly CommandDefinition[]): readonly string[] {
  const definition = commands.find(({ name }) => name === line[0] || name === `${line[0]} ${line[1]}`);
  if (!definition?.options.includes(CONFIG_FILE_OPTION) || definition.takesYamlFiles) return line;
  if (line.some((argument) => /^(?:-c|--config(?:=|$)|--$)/.test(argument))) return line;

  const commandWords = definition.name.split(" ").length;
  const index = operandIndexes(line, [...definition.options, COLOR_OPTION])[commandWords];
  if (index === undefined || !YAML_FILE.test(line[index] ?? "")) return line;
  return line.toSpliced(index, 0, "-c");
}

/** The indexes of the arguments that are neither an option nor its value. */
function operandIndexes(argv: readonly string[], options: readonly Option[]): number[] {
  const indexes: number[] = [];
  for (let index = 0; index < argv.length; index++) {
    const argument = argv[index] ?? "";
    const takesValue = options.some(({ required, long, short }) => required && [long, short].includes(argument));
    if (takesValue) index++;
    else if (!argument.startsWith("-")) indexes.push(index);
  }
  return indexes;
}

function usageError({ code, message }: CommanderError, line: readonly string[]): Error {
  const [text = "", suggestion] = message
    .replace(/^error: /, "")
    .replaceAll(ESCAPE, "")
    .split(/\n\((?=Did you mean)/);
  const unknownCommand = code === "commander.unknownCommand";
  const hasStrayArgument = unknownCommand || (code === "commander.excessArguments" && line[0] !== "copy");
  const file =
    hasStrayArgument && !line.includes("-c")
      ? line.find((argument) => /\.(?:ya?ml|json|[cm]?[jt]s)$/i.test(argument))
      : undefined;
  const fallback = suggestion?.replace(/^D(.*)\)$/, "d$1") ?? `see mqb ${unknownCommand ? "" : `${line[0]} `}--help`;
  if (code === "commander.excessArguments" && line[0] === "copy")
    return cliErrors.USAGE({
      message: text,
      hint: "to read several files, quote a pattern, as in 'in/*.csv' or '{a,b}.csv'; see mqb copy --help",
    });
  if (code === "commander.unknownOption" && line[0] === "copy")
    return cliErrors.USAGE({
      message: text,
      hint: `${fallback} (the options of an endpoint are parameters of its URI: see mqb describe NAME)`,
    });
  const hint = file === undefined ? fallback : `pass a configuration with -c ${shellQuoted(file)}`;
  return cliErrors.USAGE({ message: text, hint });
}

function removeEscape<T>(value: T): T {
  return typeof value === "string" ? (value.replace(ESCAPE, "") as T) : value;
}

function examplesSection(examples: readonly string[]): string {
  return ["Examples:", ...indent(examples), ""].join("\n");
}
