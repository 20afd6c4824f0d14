import { Argument } from "commander";
import { type CommandDefinition, defineCommand } from "../command.ts";
import { COLOR_OPTION } from "../program.ts";

/** What can follow a sequence of command words, such as `config show`. The empty sequence is the program. */
interface Context {
  readonly path: string;
  readonly words: readonly string[];
  readonly flags: readonly string[];
}

export function completion(commands: () => readonly CommandDefinition[]): CommandDefinition {
  return defineCommand({
    name: "completion",
    summary: "Print a shell completion script",
    arguments: [new Argument("<shell>").choices(["bash", "zsh", "fish"])],
    options: [],
    examples: [
      "source <(mqb completion bash)",
      "source <(mqb completion zsh)",
      "mqb completion fish > ~/.config/fish/completions/mqb.fish",
    ],
    async run({ args: [shell], output }) {
      const contexts = contextsOf(commands());
      if (shell === "fish") output.result(fishScript(contexts));
      else
        output.result((shell === "zsh" ? "autoload -U +X bashcompinit && bashcompinit\n" : "") + bashScript(contexts));
    },
  });
}

function contextsOf(commands: readonly CommandDefinition[]): Context[] {
  const names = commands.map(({ name }) => name.split(" "));
  const firstWords = [...new Set(names.map(([first]) => first!))];
  const paths = new Set(["", ...firstWords, ...commands.map(({ name }) => name)]);
  const contexts = [...paths].map((path) => {
    const command = commands.find(({ name }) => name === (path || "run"));
    const subcommands = names.flatMap(([first, second]) => (first === path && second ? second : []));
    const choices = command?.arguments?.flatMap((argument) => argument.argChoices ?? []) ?? [];
    const flags = [...(command?.options ?? []), COLOR_OPTION].flatMap(({ long, short }) => [long, short]);
    return {
      path,
      words: path === "" ? [...firstWords, "help"] : [...subcommands, ...choices],
      flags: [...flags.filter((flag) => flag !== undefined), "--help"],
    };
  });
  return [...contexts, { path: "help", words: firstWords, flags: [] }];
}

/** If there are no candidates, the shell completes file names. */
function bashScript(contexts: readonly Context[]): string {
  const paths = contexts.flatMap(({ path }) => (path ? `"${path}"` : [])).join("|");
  const cases = contexts.map(
    ({ path, words, flags }) => `    "${path}") words="${words.join(" ")}" flags="${flags.join(" ")}" ;;`,
  );
  return `_mqb() {
  local cur="\${COMP_WORDS[COMP_CWORD]}" prev="\${COMP_WORDS[COMP_CWORD-1]}" context="" next words="" flags="" i
  for (( i = 1; i < COMP_CWORD; i++ )); do
    next="\${context:+$context }\${COMP_WORDS[i]}"
    case "$next" in ${paths}) context="$next" ;; esac
  done
  case "$context" in
${cases.join("\n")}
  esac
  case "$prev" in
    --color) words="${COLOR_OPTION.argChoices!.join(" ")}" ;;
    -*) words="" ;;
  esac
  [[ $cur == -* ]] && words="$flags"
  COMPREPLY=($(compgen -W "$words" -- "$cur"))
}
complete -o default -F _mqb mqb
`;
}

function fishScript(contexts: readonly Context[]): string {
  const lines = contexts.flatMap(({ path, words, flags }) => {
    const seen = path.split(" ").map((word) => `__fish_seen_subcommand_from ${word}`);
    const condition = path === "" ? "__fish_use_subcommand" : seen.join("; and ");
    const pending = `${condition}; and not __fish_seen_subcommand_from ${words.join(" ")}`;
    return [
      ...(words.length > 0 ? [`-n '${pending}' -f -a '${words.join(" ")}'`] : []),
      ...flags.map((flag) => `-n '${condition}' ${flag.replace(/^--/, "-l ").replace(/^-(\w)$/, "-s $1")}`),
    ];
  });
  return lines.map((line) => `complete -c mqb ${line}\n`).join("");
}
