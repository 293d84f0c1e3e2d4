// Guides for a new network of `stele up`, with no add-on switched on and no earlier release of data.
// Order matters: the last ones suspend Dr Rao and stop a node.
import type { Guide } from './follow.ts'
import {
  all,
  inBackground,
  keeping,
  printedOn,
  stopHolder,
  withoutComment,
  write,
} from './shell.ts'

const script = (name: string) => `'${process.execPath}' '${import.meta.dirname}/${name}'`
const ofPerson = (name: string, field: string) =>
  `$(jq -r '.contexts[0].people[] | select(.name == "${name}") | .${field}' "$STELE_CONTEXTS")`
const walletOf = (name: string) =>
  `--wallet ${ofPerson(name, 'wallet')} --passphrase-file ${ofPerson(name, 'passphraseFile')}`
/** New wallets borrow a sample person's passphrase. */
const PASSPHRASE = `--passphrase-file ${ofPerson('lindqvist', 'passphraseFile')}`
const unlocked = (command: string) => `${command} ${PASSPHRASE}`
const newWallet = (name: string) => unlocked(`--wallet ${name}.json`)

const enrol = (variable: string, wallet: string, member: string, options = '--kind patient') =>
  all(
    `stele wallet new ${wallet} --member ${member} --card ${variable}.card`,
    `${variable}=$(stele identity enrol --as ${member} --card ${variable}.card ${options})`,
    `stele wallet enrolled ${wallet} --account $${variable}`,
  )

const heartRate = (value: number, time: string) =>
  JSON.stringify({
    header: {
      id: time,
      creation_date_time: time,
      schema_id: { namespace: 'omh', name: 'heart-rate', version: '2.0' },
    },
    body: { heart_rate: { value, unit: 'beats/min' }, effective_time_frame: { date_time: time } },
  })
const APPLE_EXPORT = `<HealthData>
<Record type="HKQuantityTypeIdentifierBodyMass" sourceName="Scale" unit="kg" value="81"
  startDate="2025-03-03 08:00:00 -0500" endDate="2025-03-03 08:00:00 -0500"/>
</HealthData>`

const DEVICES: Guide = {
  page: 'add-ons/devices.md',
  before: `${write('points.ndjson', heartRate(72, '2025-03-09T14:30:00Z'))}
    ${write('racing.ndjson', heartRate(171, new Date().toISOString()))}
    ${write('export.xml', APPLE_EXPORT)}
    ${write('fitbit.csv', 'Activities\nDate,Steps\n2025-03-03,12345')}
    stele consent grant --as ben --account rao --class device --purpose TREAT --days 30`,
  fill: { URL: '$PORTAL', PUBLIC_KEY: '$(stele device key watch.key)' },
  around: {
    '--follow': (command) =>
      all(
        'stele device send racing.ndjson --key watch.key --portal URL',
        inBackground(command, 'above 150'),
        'kill $!',
      ),
  },
  shows: [/total 12345/, /mean 81 kg/, /171 .*above 150/, /valid: the device signed heart-rate 72/],
}

const COHORT = `##fileformat=VCFv4.2
##contig=<ID=1,length=248956422>
##FORMAT=<ID=GT,Number=1,Type=String,Description="Genotype">
#CHROM POS ID REF ALT QUAL FILTER INFO FORMAT S001 S002
1 12787 . A C . PASS . GT 0/1 1/1`.replaceAll(' ', '\t')

const VISITS = `version: 1
attributes:
  - { name: lineage, role: quasi-identifier, hierarchy: { file: lineage.csv } }
  - { name: onset, role: quasi-identifier }
  - { name: illness, role: sensitive }
policy: { k: 4 }`
const DATASETS_PAGE = 'researchers/datasets.md'
const CONTRIBUTORS = ['a', 'b', 'c']
/** The page prints a contributor's command for `a` only. */
const byContributors = (command: string) =>
  all(...CONTRIBUTORS.map((name) => command.replaceAll(/\b(?:a|own)(?=[./])/g, name)))
const request = (command: string) => keeping('id')(unlocked(command))
const secondRelease = () =>
  all(
    'for file in [abc].json [abc].rows.json [abc].kept.json; do mv $file first.$file; done',
    'mv release.document first.document',
    request(printedOn(DATASETS_PAGE, 'dataset request')),
    byContributors(printedOn(DATASETS_PAGE, 'dataset select').replace('a.kept', 'second.a.kept')),
    keeping('id')(printedOn(DATASETS_PAGE, 'dataset release').replaceAll('release.', 'second.')),
  )

const DATASETS: Guide = {
  page: DATASETS_PAGE,
  before: `cd -P demo
    ln -s city-hospital owner && ln -s city-hospital a && ln -s lakeside-clinic b && ln -s st-brigid c
    cp ${ofPerson('lindqvist', 'wallet')} researcher.json
    ${script('volunteer-tables.ts')}
    cut -d, -f2- a.csv > values.csv
    ${write('lineage.csv', 'B.1.1;B.1;*\nB.2.1;B.2;*')}
    ${write('visits.yaml', VISITS)}`,
  replace: { '--dataset-id HEX': '--dataset-id $dataset' },
  fill: { HEX: '$id' },
  around: {
    'dataset define': keeping('dataset'),
    'dataset request': request,
    'dataset select': byContributors,
    'dataset release': keeping('id'),
    'dataset verify': (command) =>
      all(...CONTRIBUTORS.map((name) => command.replace(/\w(?=\/)/, name))),
    'dataset overlap': (command) => all(secondRelease(), byContributors(command)),
    'dataset contribute': byContributors,
    'dataset ask': request,
    'dataset answer': byContributors,
    'dataset read': unlocked,
  },
  shows: [/^accepted[^]*36 people in both[^]*^accepted/m, /^24\. /m],
}

const keepingDigits = (command: string) =>
  `digits=$(${command} | grep -oE '[0-9]{4}(-[0-9]{4}){5}')`
/** Without a terminal, the fingerprint is an option. */
const compared = (command: string) => `${command} --fingerprint $digits`
const guardian = (name: string) =>
  all(
    enrol(`${name}1`, newWallet(name), 'city-hospital'),
    enrol(`${name}2`, newWallet(name), 'st-brigid'),
    `stele context add ${name} ${newWallet(name)}`,
  )

const FAMILY: Guide = {
  page: 'staff/family.md',
  before: `${enrol('ben2', walletOf('ben'), 'st-brigid')}
    ${guardian('cara')}
    ${guardian('dev')}
    ${enrol('mia', newWallet('mia'), 'city-hospital')}
    sed 's/"Ana"/"Mia"/' examples/patient.json > records.json
    stele record put --as city-hospital --subject $mia --fhir records.json
    ${keeping('consent')('stele consent grant --as ana --account rao --purpose TREAT --days 1')}
    ${keeping('refusal')('stele consent deny --as ana --relation 0 --account castellano')}
    stele consent revoke $refusal --as ana`,
  fill: {
    ANA_1: '$ANA',
    ANA_2: "$(jq -r '.ana[1].account' demo/people/accounts.json)",
    BEN_1: '$BEN',
    BEN_2: '$ben2',
    CARA_1: '$cara1',
    CARA_2: '$cara2',
    DEV_1: '$dev1',
    DEV_2: '$dev2',
    PARENT_ID: '$dev1',
    MIA_ID: '$mia',
    '3fa9c1d2': '$consent',
    '77be02aa0c41': '$refusal',
  },
  around: {
    // Only a development network allows such delays. It also shortens that of a hand-over.
    'guardian name': (command) => `${command} --access-delay 2s --recovery-delay 2s`,
    'recover finish': unlocked,
    'review --wallet': (command) =>
      all(unlocked(command), `stele context add ana ${newWallet('new')}`),
    takeover: (command) => all(withoutComment(command), command.replace('ben', 'cara')),
    'recover request': (command) => keepingDigits(unlocked(command)),
    'guardian recover': compared,
    'guardian approve': compared,
    appoint: unlocked,
    handover: (command) =>
      all(
        keepingDigits(
          `stele wallet recover request ${newWallet('mia-own')} --member city-hospital --out mia.request`,
        ),
        compared(command),
      ),
  },
  shows: [
    /you are guardian/,
    /all requests are vetoed/,
    /penicillin/,
    /st-brigid +recovered as/,
    /you have confirmed it/,
    /Hemoglobin/,
    /all representation has ended/,
    /saved as ana; you are .*representative/,
  ],
}

export const SAMPLE_TOUR: Guide[] = [
  {
    page: 'add-ons/README.md',
    around: {
      'feature vote': (command) =>
        all(
          ...['city-hospital', 'lakeside-clinic', 'st-brigid'].map(
            (name) => `(cd -P demo/${name} && cp $TOP/examples/features/coin.yaml . && ${command})`,
          ),
        ),
    },
    shows: [/coin is now on/],
  },
  DEVICES,
  {
    page: 'add-ons/genomics.md',
    before: `${write('cohort.vcf', COHORT)}
      gzip cohort.vcf
      ${write('samples.csv', 'sample,patient,limits\nS001,MRN-1001,HMB NCU\nS002,MRN-1003,HMB')}
      GATEWAY=$(dirname $FHIR)`,
    shows: [/^S002 .*stored/m, /"numTotalResults": ?\d/],
  },
  {
    page: 'add-ons/trials.md',
    around: { 'trial invite': (command) => all(command, `${script('agree-to-trials.ts')} ana`) },
    shows: [/week-4 of participant \d+ is now committed/, /\blate\b/i],
  },
  DATASETS,
  {
    page: 'staff/first-load.md',
    before: `cd -P demo/city-hospital
      mkdir export $TOP/scratch
      jq -c '.entry[].resource' ../volunteers/volunteer-1-[12].fhir.json | sed s/volunteer/newcomer/g > export/all.ndjson`,
    replace: { '/srv': '$TOP' },
    after: 'cat report.txt',
    shows: [/^2 +patients enrolled\n10 +records stored/m],
  },
  FAMILY,
  {
    page: 'staff/people.md',
    before: `cd -P demo/lakeside-clinic
      ${enrol('second', newWallet('second'), 'lakeside-clinic', "--kind clinician --name 'Ward sign-in'")}`,
    fill: {
      '3fa9c1': "$(jq -r '.rao[0].account[:6]' ../people/accounts.json)",
      '77b02e': '${second:0:6}',
    },
    shows: [/has left.*(?:\n {2}\w{64}){2}/],
  },
  {
    // Nothing is lost on this network, so this shows only that the commands work as printed.
    page: 'operators/lost-records.md',
    before: `cd -P demo/city-hospital
      ${keeping('record', '[0-9a-f]{12,}(?=.*Observation)')('stele record list --as ana')}
      stele wallet card ${walletOf('ana')} --relation 0 --card ana.card`,
    fill: { CHART: '$ANA', RECORD: '$record', SYSTEM: 'urn:example:mrn', VALUE: 'MRN-1001' },
    around: { 'identity enrol': (command) => `${command} | grep $ANA` },
    shows: [/no record is lost/, /count as lost/, /Withdrew 1 record/],
  },
  {
    page: 'operators/storage.md',
    before: `cd -P demo
      ln -s north-university hospital-a && ln -s lakeside-clinic clinic-b
      ${stopHolder('hospital-a/data/node.lock')}`,
    skip: {
      'vault move': 'needs an S3 store',
      'replaced-120000': 'needs a node that fell behind and downloaded a snapshot',
    },
    shows: [/all final/, /serves them after its next start/, /records indexed in/],
  },
]
