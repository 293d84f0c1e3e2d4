// The command `npm run sim:hospital`.
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { FIXES } from './fixes.ts'
import { simulate } from './model/hospital.ts'

const HELP = `Feeds a simulated hospital's messages to a local network over MLLP and FHIR, and kills processes
meanwhile. Another hospital then reads every chart and its summary under consent, and they are compared
with the truth.

Usage: npm run sim:hospital -- [options]

  --seed N         Fixes the patients, messages and kills, but not the timing. Default: 1.
  --messages N     Send at least this many, with every basic event. Default: 300.
  --kills N        SIGKILL the gateway, custodian, own node and another node in turn. Default: 4.
  --connections N  MLLP connections, up to 32. Each department has at least one. Default: 28.
  --queued APPS    Acknowledge these senders' messages once queued: all, or a list of MSH-3.
  --story 3,17     Play only these patients' stories, of the same --seed and --messages.
  --print          Print the messages and the true charts, and start nothing.
  --compare DIR    Send nothing, and compare the charts that a failed run left in DIR.
  --json           Print the result as one line of JSON. Progress goes to stderr.
  --without FIX    Take a fix out, to see the run fail:
${Object.entries(FIXES)
  .map(([name, { bug }]) => `${' '.repeat(21)}${name.padEnd(18)}${bug}`)
  .join('\n')}

Exit code: 0 every chart is true, 1 a difference, 2 wrong options, 3 the run could not finish.`

function wholeNumber(name, text, min, max) {
  if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text)
  throw new Error(`--${name} needs a whole number from ${min} to ${max}, not "${text}"`)
}

function readOptions() {
  const text = { type: 'string' }
  const flag = { type: 'boolean' }
  const { values } = parseArgs({
    options: {
      seed: text,
      messages: text,
      kills: text,
      connections: text,
      queued: text,
      story: text,
      compare: text,
      without: text,
      print: flag,
      json: flag,
      help: { ...flag, short: 'h' },
    },
  })
  if (values.without !== undefined && !Object.hasOwn(FIXES, values.without))
    throw new Error(`no fix is called "${values.without}"`)
  if (values.compare !== undefined && !existsSync(join(values.compare, 'genesis.json')))
    throw new Error(`${values.compare} holds no network`)
  const seed = wholeNumber('seed', values.seed ?? 1, 0, 2 ** 32 - 1)
  const messages = wholeNumber('messages', values.messages ?? 300, 1, 1_000_000)
  const kills = wholeNumber('kills', values.kills ?? 4, 0, 1000)
  const connections = wholeNumber('connections', values.connections ?? 28, 1, 32)
  const all = simulate(seed, messages)
  const chosen = values.story?.split(',').map((each) => wholeNumber('story', each, 1, all.length))
  const stories = all.filter(({ number }) => chosen?.includes(number) ?? true)
  return { ...values, seed, messages, kills, connections, stories }
}

function printStory({ number, events, messages }, lines) {
  console.log(`Story ${number}: ${events[0]}\n${lines.map((line) => `  ${line}\n`).join('')}`)
  for (const { id, route, text } of messages)
    console.log(`    ${id} by ${route}\n    ${text.replaceAll('\r', '\n    ')}\n`)
}

function printResult({ sent, retries, decided, killed, charts, facts, seconds, faults }, stories) {
  const wrong = stories.filter(({ number }) => number in faults)
  for (const story of wrong) printStory(story, faults[story.number])
  console.log(
    `${sent} messages, ${retries} retries, ${decided} decisions and ${killed.length} kills in ${seconds} s.`,
  )
  const verdict =
    wrong.length === 0
      ? 'all equal the truth'
      : `${wrong.length} of ${stories.length} stories differ`
  console.log(`${charts} charts with ${facts} facts: ${verdict}.`)
}

async function play({ stories, ...options }) {
  const { runHospital } = await import('./run.ts')
  const folder = options.compare ?? mkdtempSync(join(tmpdir(), 'stele-hospital-'))
  const result = await runHospital(stories, { ...options, folder }, console.error)
  if (options.json) console.log(JSON.stringify(result))
  else printResult(result, stories)
  const wrong = Object.keys(result.faults)
  if (wrong.length === 0) {
    if (options.compare === undefined) rmSync(folder, { recursive: true })
    return 0
  }
  const without = options.without === undefined ? '' : ` --without ${options.without}`
  const queued = options.queued === undefined ? '' : ` --queued ${options.queued}`
  const command = `npm run sim:hospital -- --seed ${options.seed} --messages ${options.messages}${queued}${without}`
  console.error(`Replay one story: ${command} --story ${wrong[0]} --kills 0`)
  console.error(`Compare again:    ${command} --story ${wrong} --compare ${folder}`)
  return 1
}

async function main() {
  let options
  try {
    options = readOptions()
  } catch (error) {
    console.error(`${error.message}\nSee npm run sim:hospital -- --help.`)
    return 2
  }
  if (options.help) console.log(HELP)
  else if (!options.print) return play(options)
  else
    for (const story of options.stories)
      printStory(
        story,
        story.charts().flatMap(({ lines, summary }) => [...lines, ...summary]),
      )
  return 0
}

process.exitCode = await main().catch((error) => {
  console.error(error)
  // The other connections would go on trying.
  process.exit(3)
})
