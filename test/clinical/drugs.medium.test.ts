// Goal: a name is taken for a drug only if it is that drug. The oracle is the Drug Ontology (DrOn).
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import t from 'tap'
import { drugIndex, drugNamed, drugNames } from '../../clinical/terminology/drugs.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'

const FOLDER = corpusPath('terminology')
const rows = (list) => list.split('\n').map((row) => row.trim().split(' | '))

t.test('the names of a row are one drug, and no two rows are', async (t) => {
  const drugs = rows(`Coumadin 5 MG Oral Tablet | WARFARIN SODIUM 2.5mg | warfarina sódica
    apixaban (ELIQUIS) 5 mg tablet | Eliquis | apixabán
    Tylenol Extra Strength | Paracetamol 1 g comprimidos | acetaminophen 160 mg/5 mL
    Tylenol #3 | Tylenol with codeine | co-codamol 30/500
    Bactrim DS | trimethoprim-sulfamethoxazole 160 mg-800 mg
    potassium chloride ER | cloruro de potasio | KCl 20 mEq
    potassium citrate | Urocit-K
    timolol 10 mg tablet | timolol maleate
    timolol 0.5% eye drops | Timoptic
    Flonase | fluticasone propionate nasal spray
    Flovent HFA | fluticasone inhaler
    albuterol sulfate | Ventolin | salbutamol inhaler
    Lantus Solostar U-100 Insulin | insulina glargina
    Humalog KwikPen | insulin lispro
    Humalog Mix 75/25
    heparin infusion | heparina
    Heparin Flush (10 units/ml)
    phenytoin | fenitoína
    spironolactone | espironolactona
    prednisone
    prednisolone`)
  const keys = drugs.map((names) => [...new Set(names.map((name) => drugNamed(name)?.key))])
  t.strictSame(
    drugs.filter((_, at) => keys[at].length > 1 || !keys[at][0]),
    [],
  )
  t.equal(new Set(keys.flat()).size, drugs.length)
})

t.test('a name that may hold something else is not recognised', async (t) => {
  const names =
    rows(`Tylenol PM | Panadol Extra | Claritin-D | aspirin with zorbix | Diovan 160/12.5
    Novolog 70-30 | calcium + vitamin D3 | Calcium Vitamin D3 | insulin | aspirin free | constructor
    warfarin (Eliquis) | hyoscine butylbromide | amphotericin B liposomal | acetaminophen [Tylenol PM]`)
  t.strictSame(
    names.flat().filter((name) => drugNamed(name)),
    [],
  )
})

t.test('every name of the table means its own entry', async (t) => {
  const { ingredients, brands } = drugIndex()
  const wrong = [...ingredients.keys()].flatMap((own) =>
    drugNames(own).filter((name) => drugNamed(name)?.ingredients.join() !== own),
  )
  t.strictSame(wrong, [])
  const parts = [...brands.values()].flatMap((each) => each.ingredients)
  t.strictSame(
    parts.filter((each) => !ingredients.has(each)),
    [],
  )
})

t.test('the table agrees with DrOn', { skip: !FOLDER && CORPUS_ABSENT }, async (t) => {
  const table = (name) =>
    String(gunzipSync(readFileSync(`${FOLDER}/dron-${name}.tsv.gz`)))
      .trim()
      .split('\n')
      .slice(1)
      .map((row) => row.split('\t'))
  const { byCode } = drugIndex()
  const ingredients = table('ingredient')
  const codes = new Set(ingredients.map(([, , code]) => code))
  const unconfirmed = [...byCode].filter(([code]) => !codes.has(code))
  t.strictSame(unconfirmed, [], 'every code is that of an ingredient')
  const names = new Map(
    ingredients.map(([id, label, code]) => [
      id,
      byCode.get(code) ?? drugNamed(label)?.ingredients.join() ?? label,
    ]),
  )
  const forms = Map.groupBy(table('clinical_drug_form_ingredient'), ([form]) => form)
  const products = new Map(table('clinical_drug').map(([id, ...rest]) => [id, rest]))
  const branded = table('branded_drug').flatMap(([, label, product]) =>
    [label, /\[(.*)\]$/.exec(label)?.[1] ?? ''].map((name) => [name, products.get(product)?.[1]]),
  )
  const differences = new Set()
  let count = 0
  for (const [label, form] of [...products.values(), ...branded]) {
    const ours = forms.has(form) && drugNamed(label)?.ingredients
    if (!ours) continue
    count++
    const theirs = forms.get(form).map(([, id]) => names.get(id))
    const missed = theirs.filter((each) => !ours.includes(each))
    const added = ours.filter((each) => !theirs.includes(each))
    // DrOn leaves out some ingredients that its own label spells out.
    if (missed.length > 0 || added.some((each) => !label.toLowerCase().includes(each)))
      differences.add(`${added}: ${missed.join().slice(0, 19)}`)
  }
  t.ok(count > 30_000, `${count} labels and brands are recognised`)
  t.strictSame([...differences].sort(), [
    // The label says carbidopa. The other five are DrOn's names for the same ingredient or its parent.
    'carbidopa: phenylpropanolamine',
    'cholecalciferol: vitamin D',
    'glycopyrrolate: 2-cyclopentyl-2-hyd',
    'isosorbide mononitrate: Isosorbide',
    'mannitol: D-mannitol',
    'ursodiol: ursodeoxycholate',
  ])
})
