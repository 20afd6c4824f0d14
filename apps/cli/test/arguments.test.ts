import { describe, expect, it } from "vitest";
import { COMMANDS } from "../src/commands/index.ts";
import { parseCommandLine } from "../src/program.ts";
import { commandReference } from "../src/reference.ts";
import { runMain } from "./support/main.ts";

const parse = (...argv: string[]) => parseCommandLine(argv, COMMANDS, "1", () => {})!;
const mqb = (...argv: string[]) => runMain(argv, { cwd: "/" });

describe("parsing", () => {
  it("defaults to the run command and collects --plugin", () => {
    expect(parse("-c", "check", "--no-ui", "--plugin", "./p.js", "--plugin=q")).toMatchObject({
      definition: { name: "run" },
      options: { config: "check", ui: false, plugin: ["./p.js", "q"] },
    });
  });

  it("accepts options before the command", () => {
    expect(parse("-c", "a.yml", "config", "show", "--origin")).toMatchObject({
      definition: { name: "config show" },
      options: { config: "a.yml", origin: true },
    });
  });

  const configured = COMMANDS.filter(
    ({ name, options }) => name !== "test" && options.some(({ short }) => short === "-c"),
  );
  it.each(configured)(
    "takes a first YAML file for the configuration of $name",
    ({ name, options, arguments: declared = [] }) => {
      const args = declared.map((argument) => argument.name());
      const mandatory = options.filter((option) => option.mandatory).map(({ long }) => `${long}=1`);
      const parsed = parse(...name.split(" "), "--color", "never", "a.yaml", ...args, ...mandatory);
      expect(parsed).toMatchObject({ args, options: { config: "a.yaml" } });
    },
  );

  it.each([
    ["test", "a.yaml"],
    ["copy", "a.yaml", "b"],
    ["run", "-i", "a.yaml"],
    ["checkpoint", "show", "http-bulk:?config_file=a.yaml"],
  ])("takes no other YAML file for the configuration: %s %s", (...argv) => {
    expect(parse(...argv).options).not.toHaveProperty("config");
  });

  it("accepts URIs that start with a dash", () => {
    expect(parse("copy", "-?format=csv", "-|filter?a", "-v").args).toEqual(["-?format=csv", "-|filter?a"]);
    expect(parse("copy", "--", "--odd", "-x").args).toEqual(["--odd", "-x"]);
    expect(parse("copy", "--from", "-?format=csv", "--to", "-").options).toEqual({ from: "-?format=csv", to: "-" });
  });

  it.each([
    [["--bogus"], /unknown option '--bogus'/],
    [["copy", "--drian"], /did you mean --drain\?/],
    [["cpoy", "a", "b"], /unknown command 'cpoy'\n.*did you mean copy\?/],
    [["help", "cpoy"], /unknown command 'cpoy'/],
    [["mqb.yaml"], /pass a configuration with -c mqb\.yaml/],
    [["run", "mqb.config.ts"], /pass a configuration with -c mqb\.config\.ts/],
    [["run", "a.yaml", "b.yaml"], /too many arguments/],
    [["run", "a.yaml", "-c", "b.yaml"], /too many arguments/],
    [["run", "orders"], /too many arguments/],
    [["checkpoint"], /requires a subcommand/],
    [["copy", "a", "b", "c"], /too many arguments/],
    [["--config", "x", "copy", "a", "b"], /unknown option '--config'/],
    [["copy", "--filter", "a", "--filter", "b"], /--filter is given twice/],
    [["copy", "--resume", "--no-resume"], /--no-resume cannot be used with --resume/],
    [["copy", "--follow", "--drain"], /'--follow' cannot be used with option '--drain'/],
    [["copy", "a", "b", "--limit", "3", "--resume"], /--resume cannot be used with --limit/],
    [["--metrics-addr", ":1", "--no-metrics"], /cannot be used with option '--no-metrics'/],
    [["status", "--watch", "0"], /from 0\.1 to 86400/],
    ...["0", "-1", "1.5", "1e9", "ten", "99999999999999999999"].map((value): [string[], RegExp] => [
      ["copy", `--limit=${value}`],
      /--limit.*Expected an integer from 1 to/,
    ]),
  ])("exits with 2 for %j", async (argv, message) => {
    expect(await mqb(...argv)).toEqual({ code: 2, stdout: "", stderr: expect.stringMatching(message) });
  });

  it.each([
    [[], "a copy needs a source and a target"],
    [["--from", "a"], "--to is missing"],
    [["--to", "a"], "--from is missing"],
    [["a"], "the target is missing"],
    [["a", "--to", "b"], "cannot be mixed"],
  ])("exits with 1 for copy %j, as mq-bridge does", async (argv, message) => {
    expect(await mqb("copy", ...argv)).toMatchObject({ code: 1, stderr: expect.stringContaining(message) });
  });

  it("applies --color to usage errors", async () => {
    expect((await mqb("--color", "always", "--bogus")).stderr).toMatch(/^\x1b\[31merror\[/);
    expect((await mqb("--bogus")).stderr).not.toContain("\x1b");
  });
});

describe("help", () => {
  it.each([["--version"], ["-c", "x", "-V"]])("prints the version for %s", async (...argv) => {
    expect(await mqb(...argv)).toEqual({ code: 0, stdout: expect.stringMatching(/^mqb \d+\.\d+\.\d+\n$/), stderr: "" });
  });

  it("starts with the purpose, and names every command once", async () => {
    const { stdout } = await mqb("--help");
    expect(stdout).toMatch(/^mqb moves messages .*^Run:\n {2}run .*^Operate:\n {2}status .*^More: .*^Examples:/ms);
    expect(await mqb("help")).toMatchObject({ code: 0, stdout });

    const listed = [...stdout.matchAll(/^ {2}([a-z]+) {2,}[A-Z]/gm)].map(([, name]) => name);
    const others = /^More: (.*)/m.exec(stdout)?.[1]?.split(", ") ?? [];
    const names = new Set(COMMANDS.map(({ name }) => name.split(" ")[0]));
    expect([...listed, ...others].sort()).toEqual([...names].sort());
  });

  it("leaves variables and exit codes to the reference", () => {
    expect(commandReference()).toMatch(/^## Exit codes\n.*^\| 143 \|.*^## Environment\n.*`MQB_SHUTDOWN_TIMEOUT`/ms);
  });

  it("shows the file argument of run, and the examples of a group", async () => {
    expect((await mqb("run", "--help")).stdout).toContain("Usage: mqb run [file]");
    expect((await mqb("dlq", "--help")).stdout).toMatch(/^Examples:\n {2}mqb dlq list /);
  });

  it.each(COMMANDS)("of $name is the same in both forms, and starts with examples", async ({ name, examples }) => {
    const help = await mqb(...name.split(" "), "--help");
    expect(help).toEqual({ code: 0, stdout: expect.stringContaining(`Usage: mqb ${name} `), stderr: "" });
    expect(help.stdout.split("\n", 2)).toEqual(["Examples:", `  ${examples[0]}`]);
    expect(await mqb("help", ...name.split(" "))).toEqual(help);
    expect(commandReference()).toContain(`\n## mqb ${name}\n`);
  });
});
