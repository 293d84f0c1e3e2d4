// A patient sees the limits from their form, changes them, and the Beacon follows.
import { importGenomes } from '../../../add-ons/genomics/institution/genome-import.ts'
import { checkScreen, goTo, handOn, signInAs } from '../../helpers/clients/browser.ts'

const VCF = [
  '##fileformat=VCFv4.3',
  '#CHROM\tPOS\tID\tREF\tALT\tQUAL\tFILTER\tINFO\tFORMAT\tS1',
  '1\t100\t.\tA\tT\t.\tPASS\t.\tGT\t0/1\n',
].join('\n')

/** `network` is from `startSampleNetwork`, and `openDevice` from `startBrowser`. */
export async function genomeSteps(t, network, openDevice) {
  const { portal, fhir, token } = network.gateway(1)
  const page = await openDevice(portal)
  await signInAs(page, 'Ana Silva', '/more')
  const open = async (text) => {
    await goTo(page, '/more')
    await page.getByRole('heading', { name: 'Your genes' }).waitFor({ state: 'hidden' })
    await goTo(page, '/genome')
    await page.getByText(text).waitFor()
  }
  const ask = async (start) => {
    const query = `referenceName=1&start=${start}&alternateBases=T&filters=DUO:0000006`
    const headers = { authorization: `Bearer ${token}` }
    t.equal((await fetch(new URL(`/beacon/g_variants?${query}`, fhir), { headers })).status, 200)
  }
  await open('No gene test')

  await importGenomes(network.institution(1), [Buffer.from(VCF)], {
    subject: (await network.person('ana')).id,
    assembly: 'GRCh38',
    limits: ['DS=MONDO:0005148', 'NCU', 'TS=2099-12-31'],
    onSample() {},
  })
  await ask(99)
  await open('No question has counted you so far.')
  t.ok(await page.getByLabel('Only research on the illness').isChecked())
  t.ok(await page.getByLabel('Not to make money').isChecked())
  await checkScreen(t, page, 'genome')

  await page.getByLabel('Research on health and illness').check()
  await page.getByLabel('Not to make money').uncheck()
  await page.getByRole('button', { name: 'Save my choice' }).click()
  await page.getByText('Saved.').waitFor()
  await ask(98)
  await open('One question has counted you so far.')
  t.notOk(await page.getByLabel('Not to make money').isChecked())
  t.ok(await page.getByLabel('Only until').isChecked(), 'the time limit from the form stays')
  t.strictSame(page.faults, [])
  await handOn(page)
}
