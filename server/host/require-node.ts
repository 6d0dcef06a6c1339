// Stops the program on a Node.js that is too old, where it would fail halfway through its work.
// Never here: an import, or anything else that an old Node.js may lack.

/** The same as `engines` in package.json, which npm does not enforce for an installed package. */
const OLDEST_MAJOR = 26;

if (Number.parseInt(process.versions.node, 10) < OLDEST_MAJOR) {
  console.error(`Akamu needs Node.js ${OLDEST_MAJOR} or later
  ${process.execPath} is version ${process.versions.node}
  fix: install a newer Node.js, and run Akamu with it`);
  process.exit(1);
}
