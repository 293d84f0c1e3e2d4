/** Writes a `stele` command so that it can be pasted into a shell. */

const quoted = (word: string): string =>
  /^[\w./:@=-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`

export const commandText = (command: readonly string[]): string =>
  `stele ${command.map(quoted).join(' ')}`
