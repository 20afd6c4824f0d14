import { basename } from "node:path";
import { runQuietly } from "../bootstrap.mjs";
import { expectedScripts } from "../generate/package-scripts.mjs";
import { workspacePackages } from "../workspace.mjs";

/**
 * The packages for which Turborepo would run a test task.
 * @param {string} task
 * @param {string[]} names package names, directories or directory names; empty selects all
 * @param {{ affected: boolean }} options `affected` keeps the packages with a changed input, according to turbo.json
 * @param {NodeJS.ProcessEnv} env
 * @throws if a name matches no package with that task, or a package has tests that its scripts would not run
 */
export function selectPackages(task, names, { affected }, env) {
  const packages = workspacePackages();
  const outdated = packages.find((found) => found.manifest.scripts?.[task] !== expectedScripts(found)[task]);
  if (outdated) {
    throw new Error(`the "${task}" script of ${outdated.name} is missing or outdated: run \`npm run generate\``);
  }

  const candidates = packages.filter(({ manifest }) => manifest.scripts?.[task] !== undefined);
  const args = names.map((name) => {
    const match = candidates.find((found) => [found.name, found.folder, basename(found.folder)].includes(name));
    if (match) return `--filter=${match.name}`;
    const choices = candidates.map(({ folder }) => basename(folder));
    throw new Error(`"${name}" has no ${task} task; choose from ${choices.join(", ")}`);
  });
  if (affected) args.push("--affected");
  if (args.length === 0) return candidates;

  /** @type {{ tasks: { taskId: string }[] }} */
  const plan = JSON.parse(runQuietly("turbo", ["run", task, ...args, "--dry=json"], env));
  return candidates.filter(({ name }) => plan.tasks.some(({ taskId }) => taskId === `${name}#${task}`));
}
