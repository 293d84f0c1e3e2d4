// Ends a script on a Node that is too old, with the same line as node/stele. Import it first.
if (Number.parseInt(process.versions.node) < 26) {
  const found = `${process.execPath} is ${process.version}`
  process.stderr.write(`stele: install Node.js 26 or later from https://nodejs.org; ${found}\n`)
  process.exit(1)
}
