// Guides for the four hospitals of the installation guide. The reader operates `city`.
import type { Guide } from './follow.ts'
import {
  all,
  copy,
  eventually,
  inBackground,
  keeping,
  printedOn,
  stopHolder,
  withoutComment,
} from './shell.ts'

const CITY = '$TOP/city'
const CITY_RPC = 'https://localhost:8602'
const start = (name: string) =>
  inBackground(`stele run --dir $TOP/${name}`, ' is ready: ', `$TOP/${name}.log`)
const stop = (name: string) => stopHolder(`$TOP/${name}/run.lock`)
const proposing = keeping('proposal')

/** Runs a vote with each member's own folders. */
const votedBy =
  (...names: string[]) =>
  (command: string) =>
    all(
      ...names.map((name) =>
        command.replace(
          /--dir \S+ --offline \S+/,
          `--dir $TOP/${name} --offline $TOP/safe/${name}`,
        ),
      ),
    )

/** The restore waits in a terminal of its own, and prints the proposal's id. */
const restoring = (command: string) =>
  all(
    inBackground(command, 'waiting for the votes'),
    copy('proposal', String.raw`member vote \K\w+`, '$TOP/terminal'),
  )
const votingForRestore = (command: string) =>
  all(votedBy('lake', 'hill')(command), 'wait $!', 'cat $TOP/terminal')

const BACKUP: Guide = {
  page: 'operators/backup.md',
  before: 'mkdir share && cp lake/tls/ca.pem lake-ca.pem',
  replace: {
    '/srv/stele': CITY,
    '/mnt/backups': '$TOP/share',
    '/media/usb/offline': '$TOP/safe/city',
    'stele.lake.example:8602': 'localhost:8612',
  },
  fill: { ID: '$proposal' },
  skip: { 'restore --dir': 'test/package/rebuild-site.ts runs it' },
  around: {
    'lake-ca.pem': (command) => all('cd $TOP', stop('city'), 'rm -r city', restoring(command)),
    'member vote': votingForRestore,
    // The option would install units on this machine, so the services run in the foreground.
    '--systemd': () => start('city'),
    'custody status': eventually,
    'feed status': eventually,
    'cd city': (command) => all('cd $TOP', command),
    'rm -r city': (command) => all(stop('city'), command),
    'restore backups': (command) =>
      all(
        restoring(command),
        votingForRestore(printedOn('operators/backup.md', 'member vote')),
        `cd ${CITY}`,
      ),
    'restore-gateway': (command) => all('rm -r gateway', command, start('city')),
  },
  after: `STELE_TLS_CA=tls/ca.pem stele chart --wallet ../ana.json`,
  shows: [
    /the recovery has ended[^]*failed: 0[^]*the recovery has ended/,
    /no acknowledged message is missing/,
    /restored the gateway's data/,
    /Hemoglobin/,
  ],
}

const VOTE = 'stele member vote ID --dir . --offline .'
const SETTLED = 'stele member wait --rpc URL'
const SURVIVORS = { city: 1, bay: 5 }
/** Runs a step of a recovery with each member's number and files. */
const asMembers = (members: Record<string, number>) => (command: string) =>
  all(
    ...Object.entries(members).map(([name, number]) =>
      command
        .replace(/\bN\b/, String(number))
        .replace('config.yaml', `$TOP/${name}/config.yaml`)
        .replace('governance.json', `$TOP/safe/${name}/governance.json`),
    ),
  )

const MEMBERSHIP: Guide = {
  page: 'operators/membership.md',
  before: `export STELE_TLS_CA=${CITY}/tls/ca.pem rpc=${CITY_RPC}
    ${printedOn('operators/installation.md', 'setup --dir bay')}
    ${proposing('stele member move --address /ip4/127.0.0.1/tcp/8613 /dns4/localhost/tcp/8613 --dir lake --offline safe/lake')}
    cp safe/city/governance.json city && cd city`,
  replace: {
    'CODE --dir /srv/stele': '$code --dir $TOP/bay',
    '/srv/stele': CITY,
    '/etc/stele': CITY,
    '/media/usb/offline': '$TOP/safe/city',
    'stele.east-clinic.example': 'localhost:8643',
    '--fingerprint DIGITS --network DIGITS': '$digits',
    'remove --member N': 'remove --member 4',
  },
  fill: {
    URL: '$rpc',
    ID: '$proposal',
    N: '1',
    HEIR: 'city',
    NAME: 'city',
    NEXT: '$(stele member list --rpc $rpc --json | jq .nextNode)',
    HOST: 'localhost',
  },
  around: {
    'vote ID --dir': votedBy('city', 'hill'),
    'network invite': (command) =>
      all(
        inBackground(`${command} <<< yes`, '^code '),
        copy('code', String.raw`^code +\K\S+`, '$TOP/terminal'),
      ),
    'network join': (command) =>
      all(
        `${withoutComment(command)} <<< yes`,
        'wait $!',
        copy('proposal', String.raw`member vote \K\w+`, '$TOP/terminal'),
        copy('digits', String.raw`\--fingerprint \S+ --network \S+`, '$TOP/terminal'),
        'mv $TOP/bay/offline $TOP/safe/bay',
      ),
    DIGITS: (command) => all(votedBy('city', 'lake', 'hill')(command), start('bay'), SETTLED),
    'member remove': (command) =>
      all(
        inBackground(command, 'waiting for the votes'),
        copy('proposal', String.raw`^proposed \K\w+`, '$TOP/terminal'),
        votedBy('lake', 'hill', 'bay')(VOTE),
        'wait $!',
        'cat $TOP/terminal',
        stop('park'),
      ),
    'member card': (command) => `${command} --operator-passphrase-file secrets/operator-passphrase`,
    // The backup guide has carried out two replacements. Only one proposal can be open.
    'propose replace': (command) => all(proposing(command), 'stele member withdraw ID --dir .'),
    // City stops last, so it has the newest log.
    'recovery export': (command) =>
      all(...['bay', 'lake', 'hill', 'city'].map(stop), asMembers(SURVIVORS)(command)),
    'recovery sign': asMembers({ ...SURVIVORS, lake: 2 }),
    'recovery open': asMembers(SURVIVORS),
  },
  shows: [
    /bay is ready/,
    /member 4 is removed; node \d may be stopped/,
    /keep the gateway of member 4 running/,
    /signed by members 1, 2, 5/,
    /epoch \d+ begins/,
  ],
}

export const SITE_TOUR: Guide[] = [
  {
    page: 'operators/monitoring.md',
    replace: { '/srv/stele': CITY },
    skip: { prometheus: 'needs Prometheus, and would scrape fixed ports' },
    shows: [/failed: 0/],
  },
  {
    page: 'operators/tls.md',
    before: 'cp city/tls/ca.pem . && cp lake/tls/chain.pem sender.pem',
    replace: { '/etc/stele': `${CITY}/secrets`, 'https://node.city.example:8545': CITY_RPC },
    after: `unset STELE_TLS_CA STELE_STATUS_TOKEN_FILE
      stat -c 'mode %a, %s bytes' status-token`,
    shows: [/Fingerprint=/, /leader/, /mode 600, 65 bytes/],
  },
  BACKUP,
  MEMBERSHIP,
]
