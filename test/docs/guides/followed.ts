// The guides that quick-start.long.test.ts follows. They share a shell and a network, so order matters.
import type { Guide } from './follow.ts'
import { blocksOf } from './pages.ts'

const HEX_ID = /\b[0-9a-f]{64}\b/
const AT_CITY = 'cd -P demo/city-hospital'
const STEWARDS = ['weber', 'moreau', 'novak']
const SEARCH_HIT = /"mode": ?"match"/
const coded = (system: string, code: string) => ({
  system: `http://terminology.hl7.org/CodeSystem/${system}`,
  code,
})
const CONSENT = {
  resourceType: 'Consent',
  status: 'active',
  patient: { identifier: { system: 'urn:example:mrn', value: 'MRN-1001' } },
  policy: [{ uri: 'urn:stele:consent-policy:additive' }],
  scope: { coding: [coded('consentscope', 'patient-privacy')] },
  category: [{ coding: [{ system: 'http://loinc.org', code: '59284-0' }] }],
  provision: {
    type: 'permit',
    period: { end: new Date(Date.now() + 30 * 86_400_000).toISOString() },
    actor: [
      {
        role: { coding: [coded('v3-ParticipationType', 'IRCP')] },
        reference: { reference: 'Practitioner/17' },
      },
    ],
    purpose: [coded('v3-ActReason', 'TREAT')],
  },
}
/** What docs/examples/patients.yaml reads, and the sample patient lacks. */
const DEMOGRAPHICS = {
  address: [{ postalCode: '02139', state: 'MA' }],
  maritalStatus: { coding: [coded('v3-MaritalStatus', 'M')] },
  extension: [
    {
      url: 'http://hl7.org/fhir/us/core/StructureDefinition/us-core-race',
      extension: [{ url: 'ombCategory', valueCoding: { display: 'Asian' } }],
    },
  ],
}

const save = (file: string, page: string, language: string) =>
  `cat > ${file} <<'END'\n${blocksOf(page, language)[0]}\nEND`
const confirmed = (command: string) => `${command} --yes`
const at = (member: string) => (command: string) => `(cd ../${member} && ${command})`
/** Starts a server, and waits until it answers or ends. */
const serve = (command: string, url: string) => `${command} >> servers.log 2>&1 &
  until curl -o /dev/null ${url} 2>/dev/null || ! kill -0 $!; do sleep 0.5; done
  kill -0 $! || ! cat servers.log`

/** Stands in for a restart of the whole network, which would delete this temporary one. */
const restartGateway = () => `old=$(cat demo/city-hospital/gateway/lock.pid); kill $old
  while kill -0 $old 2>/dev/null; do sleep 0.2; done
  stele gateway --config "$(realpath demo)/city-hospital/gateway.yaml" --json > ready.json 2> gateway.log &
  until grep -q '"fhir"' ready.json || ! kill -0 $!; do sleep 0.2; done
  kill -0 $! || ! cat gateway.log`

const newKeys = (name: string) => `'${process.execPath}' -p 'JSON.stringify({ keys: [{
  ...crypto.generateKeyPairSync("ec", { namedCurve: "P-384" }).publicKey.export({ format: "jwk" }),
  kid: "${name}", alg: "ES384" }] })' > ${name}.jwks.json`

/** A guest's pharmacist is refused a chart, and gets it once the patient shares with the host. */
const GUEST_READS = `echo 'a passphrase to try' > park.pass
  PARK='--wallet park.json --passphrase-file park.pass'
  stele wallet new $PARK --member city-hospital --card park.card
  GUEST=$(stele identity enrol --as city-hospital --kind clinician --card park.card --name 'Jo Park (Elm Pharmacy)')
  stele wallet enrolled $PARK --account $GUEST
  stele identity certify --as city-hospital --account $GUEST --attribute role --value pharmacist
  ! stele chart --subject $BEN $PARK --reason dispensing
  SHARING=$(stele consent grant --as ben --member city-hospital --purpose TREAT --days 1)
  stele chart --subject $BEN $PARK --reason dispensing > /dev/null
  stele consent revoke $SHARING --as ben
  stele audit --as ben`

export const USUAL: Guide[] = [
  {
    page: 'integrators/hl7v2-feed.md',
    around: { 'stele up': restartGateway },
    shows: [/^MSA\|AA\|1$/m, /"value": ?4\.1\b/, /MESSAGE_HELD/],
  },
  {
    page: 'integrators/updates.md',
    // Nobody has discarded the held message in the portal, so this takes a second patient.
    before: `sed 's/R01|1/R01|4/; s/|7[7]^/|78^/; s/A10[0]/A101/' result.hl7 | send`,
    fill: { 77: '78', A100: 'A101' },
    after:
      'curl -H "Authorization: Bearer $TOKEN" "$FHIR/Observation?patient.identifier=urn:stele:hl7v2:authority:City%7C78"',
    shows: [/"total":1,.*"value":4\.7\b/],
  },
  {
    page: 'integrators/smart-apps.md',
    around: { 'http.server': (command) => serve(command, 'http://127.0.0.1:9000/launch.html') },
    after: `curl -I "http://127.0.0.1:9000/$(grep -o 'package/[^"]*' launch.html)"`,
    shows: [/st-brigid +granted/, /200 OK/],
  },
  { page: 'integrators/smart-writing.md', shows: [/diary/] },
  { page: 'integrators/fhir-api.md', shows: [/Silva/, /"Composition"/] },
  { page: 'integrators/fhir-search.md', shows: [SEARCH_HIT, /Thyrotropin/] },
  { page: 'integrators/us-core.md', shows: [/vital-signs/, /"Provenance"/] },
  { page: 'integrators/fhir-lists.md', shows: [/Okafor/] },
  { page: 'integrators/ihe.md', shows: [/Okafor/, /targetId/] },
  { page: 'integrators/fhir-hospitals.md', shows: [/pacemaker/] },
  { page: 'integrators/fhir-feeds.md', shows: [/^HTTP\S+ 20[02]/m] },
  {
    page: 'integrators/fhir-writing.md',
    before: `echo '%PDF-1.4' > letter.pdf
      mkdir export
      curl -H "Authorization: Bearer $TOKEN" "$FHIR/Patient?family=okafor" | jq -c '.entry[0].resource' > export/Patient.ndjson`,
    shows: [/transaction-response/, /"valueInteger": ?76/],
  },
  { page: 'clinicians/charts.md', shows: [/Ana Silva/, /Thyrotropin/] },
  {
    page: 'staff/audit.md',
    before: `cd -P demo
      stele audit --as ana`,
    fill: { '3fa9c1': /(?<=request )[0-9a-f]{12}/ },
    shows: [/valid/],
  },
  {
    page: 'staff/consent.md',
    before: `stele consent revoke --as ana --account rao
      echo '${JSON.stringify(CONSENT)}' > consent.json`,
    fill: { ID: /^[0-9a-f]{64}$/m },
    shows: [/genetic/, /revoked/i],
  },
  { page: 'clinicians/emergency.md', shows: [/city-hospital/, /namesakes/] },
  { page: 'staff/emergency.md', shows: [/penicillin/, /Dr Rao/] },
  { page: 'staff/portal.md', shows: [/http:\/\/localhost/] },
  {
    page: 'staff/guests.md',
    before: newKeys('elm-lab'),
    after: GUEST_READS,
    shows: [
      /elm-lab is registered/,
      /CLIENT_ACCESS_DENIED/,
      /Jo Park \(Elm Pharmacy\), pharmacist at City Hospital, read \d+/,
    ],
  },
  { page: 'staff/merging.md', shows: [/merged/i] },
  {
    page: 'researchers/deidentification.md',
    before: `mkdir bundles
      jq '.entry[0].resource += ${JSON.stringify(DEMOGRAPHICS)}' examples/patient.json > one.json
      for n in $(seq 10 29); do sed "s/bf6cd06e/bf6cd0$n/g" one.json > bundles/$n.json; done`,
    after: 'wc -l patients.csv',
    shows: [/^21 patients.csv/m],
  },
  { page: 'researchers/anonymization.md', after: 'wc -l release.csv', shows: [/^21 release.csv/m] },
]

/** These follow at full size, on a network with the optional features and volunteers. */
export const FURTHER: Guide[] = [
  {
    page: 'integrators/hl7v2-and-ccda.md',
    before: `cp test/cases/feed/current-drug-a.xml demo/city-hospital/discharge-summary.xml
      install -D result.hl7 demo/city-hospital/messages/result.hl7
      ${AT_CITY}`,
    shows: [/Marlowe/],
  },
  {
    page: 'staff/patient-identity.md',
    before: `${AT_CITY}
      stele consent grant --as ana --account rao --all-hospitals --purpose TREAT --days 30 > /dev/null 2>&1`,
    fill: { ACCOUNT: HEX_ID },
    skip: { '3fa85c01d2e7': 'needs an identity claim or a review' },
    shows: [/Ana Silva/],
  },
  {
    page: 'clinicians/summary.md',
    before: `cp demo/people/ana/city-hospital.fhir.json city.json
      install -D city.json bulk-export/ana.json`,
    skip: { 'lakeside.xml': "needs one patient's records in three formats" },
    shows: [/penicillin/],
  },
  { page: 'clinicians/search.md', shows: [/Observation/] },
  {
    page: 'clinicians/credentials.md',
    fill: { ID: '$BEN' },
    shows: [/anonymous researcher/],
  },
  {
    page: 'staff/importing.md',
    before: `${AT_CITY}
      cp ../people/ana/city-hospital.fhir.json bundle.json
      install -D bundle.json export/ana.json
      ID=$(stele record list --as ana | grep Observation | grep -oE '[0-9a-f]{12,}' | sed -n 1p)`,
    shows: [/Withdrew 1 record/, /Undid 1 withdrawal/],
  },
  { page: 'staff/rereading.md', before: 'cd -P demo', fill: { HEX: '$ANA' }, shows: [] },
  {
    page: 'operators/clients.md',
    before: [AT_CITY, ...['lab', 'ehr', 'new'].map(newKeys)].join('\n'),
    // The SMART guide has taken this id.
    fill: { diary: 'journal' },
    shows: [/Laboratory/, /removed/i],
  },
  {
    page: 'operators/gateway.md',
    before: AT_CITY,
    fill: { ehr: 'development' },
    shows: [/approved/i],
  },
  {
    page: 'operators/audit-archive.md',
    before: `${AT_CITY}\n${save('deletion.yaml', 'operators/audit-archive.md', 'yaml')}`,
    shows: [/vote/i],
  },
  { page: 'add-ons/claims.md', fill: { CLAIM: /\b[0-9a-f]{12,64}\b/ }, shows: [/ST\*835/] },
  {
    page: 'add-ons/coin.md',
    fill: { ADDRESS: /coin-\S+/, ID: /(?<=held 900 coins as )\w+/ },
    shows: [/,release,lakeside-clinic,900,/],
  },
  { page: 'add-ons/drugs.md', exits: { 'drug verify': 4 }, shows: [/duplicate/i, /Ana/] },
  {
    page: 'add-ons/record-proofs.md',
    before: 'ln -s demo net',
    shows: [/\b18\b/, /http:\/\/localhost/],
  },
  {
    page: 'researchers/studies.md',
    skip: { 'npm start': 'the test has started the network' },
    after: 'ls results',
    shows: [/\.csv$/m],
  },
  {
    page: 'researchers/models.md',
    around: {
      'study request': (command) =>
        [command, ...STEWARDS.map((name) => `stele study approve sugar-model --as ${name}`)].join(
          ' && ',
        ),
    },
    shows: [/intercept/i],
  },
  {
    page: 'staff/policy.md',
    before: `${AT_CITY}
      ${save('policy.cedar', 'staff/policy.md', 'cedar')}
      ${save('cases.yaml', 'staff/policy.md', 'yaml')}`,
    fill: { '6b1f': /^[0-9a-f]{8,}/m },
    exits: { '| diff': 1 },
    around: { 'policy vote': at('st-brigid') },
    shows: [/^> .*restricted-only-for-psychiatrists/m],
  },
  {
    page: 'staff/erasure.md',
    before: 'cd -P demo',
    fill: { ID: /\b[0-9a-f]{12,64}\b(?=.*Observation)/, ACCOUNT_ID: '$BEN' },
    around: { ' erase ': confirmed },
    skip: { 'stele erasure': 'needs an erasure that is waiting' },
    shows: [/Erased/],
  },
]
