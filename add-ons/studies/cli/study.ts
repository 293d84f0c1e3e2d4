/** `stele study`: research on stored records, from the request to the result. */
import { Option, type Command } from 'commander'
import { integer } from '../../../cli/support/command-options.ts'
import { portalOptions } from '../../../cli/support/open-portal.ts'

const HELP = `
Examples:
  stele study import atlas.json --out blood-sugar.yaml    from a published definition
  stele study import stroke.json --into blood-sugar.yaml --outcome stroke
  stele study check blood-sugar.yaml                      needs no network
  stele study count blood-sugar.yaml --as lindqvist       the cohort's size, with noise
  stele study request blood-sugar.yaml --as lindqvist
  stele study review blood-sugar --as weber               the request and its risk report
  stele study approve blood-sugar --as weber              once at each site
  stele study status blood-sugar --wait --as lindqvist
  stele study fetch blood-sugar --out results --as lindqvist
  stele study decline blood-sugar --as weber              also withdraws an approval
  stele study cancel blood-sugar --as lindqvist
  stele study export --out earlier --as weber             before a release by hand
  stele study list --as ana                               was my data used?
  stele study opt-out blood-sugar --as ana

A study is named by its name, or by the first eight characters of its id. A file with \`series\`
sets up a weekly count. \`stele up --volunteers 10\` has patients to try it on. See docs/researchers/studies.md.`

const VOCABULARY = ['--vocabulary <dir>', "Athena's files, to expand concept sets"] as const
const DAY = integer(-50_000, 50_000)

const researchers = () => import('./researchers.ts')
const stewards = () => import('./stewards.ts')
const patients = () => import('./patients.ts')

export function register(program: Command): void {
  const study = program
    .command('study')
    .description('request, approve and fetch studies and weekly counts over stored records')
    .addHelpText('after', HELP)
  const add = (usage: string, description: string): Command =>
    portalOptions(study.command(usage).description(description))
  const asResearcher = (usage: string, description: string): Command =>
    add(usage, `as a researcher: ${description}`).option(
      '--anonymous',
      'the study is requested with a credential, and not under your account',
    )

  study
    .command('import <definition>')
    .description('turn an ATLAS cohort definition into a study file, or into a column of one')
    .option(...VOCABULARY)
    .option('--sites <members>', 'member numbers, such as 1,2,3 (default: 1)', (list) =>
      list.split(',').map(integer(1, 1_000_000)),
    )
    .option('--out <file>', 'file to write, as JSON if it ends in .json (default: print YAML)')
    .addOption(
      new Option('--into <study>', 'add a column to this study file').conflicts(['sites', 'out']),
    )
    .option('--outcome <column>', 'name of a column for a new episode after the index event')
    .addOption(
      new Option(
        '--covariate <column>',
        'name of a column for an episode up to the index event',
      ).conflicts(['outcome', 'kind', 'step']),
    )
    .addOption(
      new Option('--kind <kind>', 'of the outcome (default: days)').choices(['days', 'presence']),
    )
    .option('--from <day>', 'first day of the window (default: 1; for a covariate, any)', DAY)
    .option('--to <day>', 'last day of the window (default: 365; for a covariate, 0)', DAY)
    .option('--step <days>', 'to which the days are rounded (default: 1)', integer(1, 50_000))
    .option('--json', 'print JSON')
    .action(async (file, options) => (await import('./import.ts')).importStudy(file, options))
  study
    .command('check <file>')
    .description('check a study file and show what it asks for')
    .option(...VOCABULARY)
    .option('--json', 'print JSON')
    .action(async (file, options) => (await import('./check.ts')).check(file, options))
  add('count <file>', 'as a researcher: count the cohort with noise; spends privacy budget')
    .option(...VOCABULARY)
    .action(async (file, options) => (await import('./count.ts')).count(file, options))
  asResearcher('request <file>', 'send a study to its sites; safe to repeat')
    .option(...VOCABULARY)
    .option('--again', 'ask for a new table of a study that has delivered one')
    .option('--wait', 'show progress until it ends; Ctrl-C does not stop the study')
    .action(async (file, options) => (await researchers()).request(file, options))
  asResearcher('status <study>', 'show progress and who is being waited for')
    .option('--wait', 'show progress until it ends, or until a series is up to date')
    .action(async (name, options) => (await researchers()).status(name, options))
  asResearcher('fetch <study>', 'download the table or model, its report and its manifest')
    .option('--out <dir>', 'folder to write to', '.')
    .addOption(
      new Option('--format <format>', 'of the table').choices(['csv', 'parquet']).default('csv'),
    )
    .option('--table <n>', 'which table of the study (default: the newest)', integer(1, 1_000_000))
    .action(async (name, options) => (await researchers()).fetchResult(name, options))
  asResearcher('cancel <study>', 'stop a study that is under way').action(async (name, options) =>
    (await researchers()).cancel(name, options),
  )
  add('list', 'list the studies that you requested, may approve, or may be part of').action(
    async (options) => (await import('./list.ts')).list(options),
  )
  add(
    'review <study>',
    "as a steward: show a request and the risk to the institution's patients",
  ).action(async (name, options) => (await stewards()).review(name, options))
  add('approve <study>', 'as a steward: let a study use the records of consenting patients').action(
    async (name, options) => (await stewards()).decide(name, true, options),
  )
  add('decline <study>', 'as a steward: refuse a study, or withdraw an approval').action(
    async (name, options) => (await stewards()).decide(name, false, options),
  )
  add('export', "as a steward: write what `stele dataset overlap` needs of the studies' tables")
    .requiredOption('--out <dir>', 'folder to write to; keep it private')
    .action(async (options) => (await stewards()).exportFiles(options))
  add('opt-out <study>', "as a patient: stay out of a study's further tables and counts")
    .option('--undo', 'take part again')
    .action(async (name, options) => (await patients()).optOut(name, options))
}
