// A trial on the sample network: the sponsor uses the command line, and the others the portal too.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { saveContext } from '../../../cli/demo/sample-context.ts'
import { checkScreen, DESKTOP, goTo, handOn, see, signInAs } from '../../helpers/clients/browser.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { formSteps, inviteSteps } from './trial-visit-steps.ts'

const EXAMPLES = resolve(import.meta.dirname, '../../../examples/trial')
const TITLE = 'Morning light for better sleep'
const CHANGE = 'We now count <b>awakenings</b> in week 6.'

const press = (page, name) => page.getByRole('button', { name }).click()
const daysAgo = (days) => new Date(Date.now() - days * 86_400_000).toISOString().slice(0, 10)

async function startCommands(t, { network }) {
  const folder = mkdtempSync(join(tmpdir(), 'stele-trial-'))
  const contexts = join(folder, 'contexts.json')
  const { nodes, people, directory } = network
  await saveContext({ nodes, people, genesis: join(directory, 'genesis.json') }, contexts)
  const commands = new CommandLine(EXAMPLES, { STELE_CONTEXTS: contexts })
  t.teardown(() => commands.stop().then(() => rmSync(folder, { recursive: true })))
  const as =
    (person) =>
    async (line, ...more) => {
      const words = ['trial', ...line.split(' '), ...more, '--as', person]
      const { code, stdout, stderr } = await commands.run(...words)
      if (code !== 0) throw new Error(stderr)
      return stdout
    }
  return { folder, sponsor: as('lindqvist'), site: as('castellano') }
}

/** `network` is from `startSampleNetwork`, and `openDevice` from `startBrowser`. */
export async function trialSteps(t, network, openDevice) {
  const [{ folder, sponsor, site }, phone, office, doctor] = await Promise.all([
    startCommands(t, network),
    openDevice(network.gateway(1).portal),
    openDevice(network.gateway(4).portal, DESKTOP),
    openDevice(network.gateway(3).portal),
  ])
  await Promise.all([
    signInAs(phone, 'Ana Silva', '/more'),
    signInAs(office, 'Lindqvist', '/more'),
    signInAs(doctor, 'Castellano', '/more'),
  ])
  const reopen = async () => {
    await goTo(phone, '/more')
    await phone.getByRole('link', { name: 'Trials' }).first().click()
  }
  const agree = async (button) => {
    await phone.getByLabel('I have read the plan').check()
    await press(phone, button)
    await see(phone, 'You have agreed')
  }
  await reopen()
  await see(phone, 'You have no trials or invitations')

  t.match(await sponsor('register protocol.yaml'), 'SLEEP-2 is now registered')
  await inviteSteps(t, doctor, TITLE)
  await site('invite SLEEP-2 ana')
  await reopen()
  await press(phone, 'Agree and take part')
  await see(phone, 'Tick the box first')
  await phone.getByText('More about the plan').click()
  await checkScreen(t, phone, 'trial-invitation')
  await agree('Agree and take part')
  const entry = `entry SLEEP-2 MRN-1002 week-4 hours=6.5 --visit ${daysAgo(30)}`
  t.match(await site(entry, 'awake=2'), 'week-4 of participant 1 is now committed, as revision 1')
  await formSteps(t, doctor, site, daysAgo(1))

  const amended = join(folder, 'amended.yaml')
  const first = readFileSync(join(EXAMPLES, 'protocol.yaml'), 'utf8')
  writeFileSync(amended, first.replace('Week 4', 'Week 6'))
  t.match(await sponsor('amend SLEEP-2', amended, '--change', CHANGE), 'now at version 2')
  const correction = () => site(entry.replace('6.5', '5.5'), '--reason', 'misread diary')
  await t.rejects(correction(), /TRIAL_REFUSED.*current version/)
  await reopen()
  await see(phone, CHANGE)
  await agree('Agree to the new plan')
  await correction()
  await press(phone, 'Leave the trial')
  await press(phone.getByRole('dialog'), 'Leave the trial')
  await see(phone, 'You have left the trial')
  t.match(await site('show SLEEP-2'), /1 +Ana Silva +withdrawn +signed consent on file/)

  await sponsor('lock SLEEP-2')
  await sponsor('results SLEEP-2 results.yaml')
  t.match(await site('list'), /SLEEP-2 .* reported +2 +1 +6 +Morning light/)
  const report = await sponsor('report SLEEP-2')
  t.match(report, new RegExp(`late .* participant 1 +week-4 +visit ${daysAgo(30).slice(0, 4)}`))
  t.match(report, /demoted +Total sleep time: was primary, is secondary/)
  t.match(report, /time frame +Night-time awakenings: was Week 4, is Week 6/)
  const [heading, ...rows] = (await sponsor('export SLEEP-2')).trimEnd().split('\r\n')
  t.match(heading, /^site,/)
  t.strictSame(
    rows.map((line) => line.split(',').toSpliced(4, 2).join()).sort(),
    [
      '3,1,call-1,1,lamp,works',
      '3,1,week-4,2,awake,2',
      '3,1,week-4,2,hours,5.5',
      '3,1,week-8,3,hours,7.5',
      '3,1,week-8,3,notes,Slept <b>well</b>',
      '3,1,week-8,3,sleepiness,11',
    ],
    'no correction has dropped a field',
  )

  await goTo(office, '/trial-reports')
  await press(office, TITLE)
  const row = (words) => office.getByRole('listitem').filter({ hasText: words }).innerText()
  t.match(await row('Total sleep time'), /Was: primary\. Now: secondary\.\s+Demoted/)
  t.match(await row('Visit:'), /Participant 1, week-4[^]*Late/)
  t.match(await row('misread diary'), /Changed: hours[^]*Edited/)
  await checkScreen(t, office, 'trial-report')
  t.strictSame([...phone.faults, ...doctor.faults], [])
  await handOn(phone, office, doctor)
}
