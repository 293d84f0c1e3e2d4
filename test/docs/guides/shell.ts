// Builds the shell text that goes around a guide's commands.
import { blocksOf, commandsOf } from './pages.ts'

export const all = (...commands: string[]) => commands.join(' && ')
export const write = (file: string, text: string) => `cat > ${file} <<'END'\n${text}\nEND`
export const withoutComment = (command: string) => command.replace(/ +#.*$/, '')

/** The page's first command that contains `part`. */
export const printedOn = (page: string, part: string) =>
  blocksOf(page)
    .flatMap(commandsOf)
    .find((command) => command.includes(part))!

/** Sets a variable to the first match of a Perl pattern in a file. */
export const copy = (variable: string, pattern: string, file: string) =>
  `${variable}=$(grep -oP '${pattern}' ${file} | sed -n 1p)`

/** Runs a command, and copies a value from its output. */
export const keeping =
  (variable: string, pattern = '[0-9a-f]{64}') =>
  (command: string) =>
    all(`${command} | tee $TOP/output`, copy(variable, pattern, '$TOP/output'))

/** Repeats a command until it succeeds, for at most two minutes. */
export const eventually = (command: string) =>
  `(SECONDS=0; until ${command}; do ((SECONDS < 120)) || exit; sleep 0.5; done)`

/** Runs a command as in another terminal, and waits until it prints `text`. Its id is `$!`. */
export const inBackground = (command: string, text: string, log = '$TOP/terminal') =>
  all(
    `: > ${log}`,
    `{ ${command} >> ${log} 2>&1 & }`,
    eventually(`grep -q '${text}' ${log} || ! kill -0 $!`),
    `cat ${log}`,
    `grep -q '${text}' ${log}`,
  )

/** Stops the process that holds a lock, and waits for its end. */
export const stopHolder = (lock: string) =>
  all(`pid=$(cat ${lock}.pid)`, 'kill $pid', eventually('! kill -0 $pid 2>/dev/null'))
