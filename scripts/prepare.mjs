// npm runs this script when it installs mqb from a git URL, and then keeps only the folder `lib`. The script fills that
// folder with `@mqb/all` and its dependencies, in the versions of the lockfile.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { bootstrap, runQuietly } from "./bootstrap.mjs";
import { root } from "./workspace.mjs";

// pnpm runs the script after each installation of the workspace, and npm runs it twice.
const isNpm = process.env["npm_config_user_agent"]?.startsWith("npm/");
if (isNpm && !existsSync(join(root, "lib/mqb.js"))) {
  // In a global installation, npm would link to its temporary clone, and then delete that.
  if (process.env["npm_config_global"] === "true" && process.env["npm_config_install_links"] !== "true") {
    process.stderr.write("mqb: to install from a git URL with --global, add --install-links\n");
    process.exit(1);
  }

  // Do not pass npm's own flags on. With `force`, for example, pnpm would install the binaries of every platform.
  for (const name of ["force", "global", "location", "prefix", "user_agent"]) delete process.env[`npm_config_${name}`];

  // npm omits symbolic and hard links from a package, so the files must be plain copies.
  const settings = ["inject-workspace-packages=true", "node-linker=hoisted", "package-import-method=copy"];
  const deploy = [...settings.map((setting) => `--config.${setting}`), "--filter=@mqb/all", "deploy", "--prod", "lib"];
  runQuietly("pnpm", deploy, bootstrap({ minimal: true }));
}
