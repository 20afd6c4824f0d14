// Copies the pages to .cache/pages and rewrites their relative links. Fails if a link in any Markdown file of the
// repository names a missing file or heading.
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import GithubSlugger from "github-slugger";
import { allPages, homepage, read, root } from "./pages.mjs";

const FENCE = /^ *(`{3,})[\s\S]*?^ *\1$/gm;
const CODE_OR_LINK = new RegExp(`${FENCE.source}|(\`+).*?\\2|\\]\\(([^)\\s]+)\\)`, "gm");

const output = join(root, "apps/docs/.cache/pages");
const paths = new Map(allPages.map(({ source, path }) => [source, path]));
const problems = [];

rmSync(output, { recursive: true, force: true });
const files = execFileSync("git", ["ls-files", "-co", "--exclude-standard", "*.md", ":!*/test/*"], { cwd: root });
for (const source of files.toString().trim().split("\n")) {
  // Git lists a deleted file until the deletion is staged.
  if (!existsSync(join(root, source))) continue;
  const text = read(source).replace(CODE_OR_LINK, (match, _fence, _ticks, link) =>
    link === undefined || /^[a-z]+:/.test(link) ? match : `](${resolveLink(source, link)})`,
  );
  if (!paths.has(source)) {
    if (source.startsWith("docs/")) problems.push(`${source} is not on the site: add it to apps/docs/pages.mjs`);
    continue;
  }
  const file = join(output, paths.get(source));
  mkdirSync(dirname(file), { recursive: true });
  // The site does not render HTML, so the generators' markers would be visible.
  writeFileSync(file, text.replace(/^<!--.*-->$/gm, ""));
}
if (problems.length > 0) {
  process.stderr.write(`${problems.join("\n")}\n`);
  process.exitCode = 1;
}

function resolveLink(source, link) {
  const [file, anchor] = link.split("#");
  const target = file === "" ? source : posix.join(posix.dirname(source), file);
  const hash = anchor === undefined ? "" : `#${anchor}`;
  if (!existsSync(join(root, target))) {
    problems.push(`${source}: ${link} does not exist`);
    return link;
  }
  if (anchor && target.endsWith(".md") && !anchorsOf(target).includes(anchor)) {
    problems.push(`${source}: ${target} has no heading ${hash}`);
  }
  if (paths.has(target)) return `/${paths.get(target)}${hash}`;
  if (!/\.(svg|png)$/.test(target)) return `${homepage}/blob/main/${target}${hash}`;
  cpSync(join(root, target), join(output, "public", target));
  return `/${target}`;
}

function anchorsOf(file) {
  const slugger = new GithubSlugger();
  const headings = read(file)
    .replace(FENCE, "")
    .matchAll(/^#+ (.*)$/gm);
  return Array.from(headings, ([, heading]) => slugger.slug(heading));
}
