import type * as en from '../../chart/chart-words.ts'
import { codes, some, times } from './chart-words-phrases.ts'

const PER = codes('día al día, semana a la semana, mes al mes, año al año')
/** Shows that a hospital's instruction is in English. None of these words is Spanish too. */
const ENGLISH =
  /\b(?:take|give|inject|apply|mouth|orally|tablets?|only|every|each|daily|(?:day|week|month|year|night|hour)(?:s|ly)?|bedtime|morning|needed|before|after|with|the)\b/i

export const dosage: typeof en.text.dosage = {
  units: codes(`s segundo, min minuto, h hora, d día, wk semana, mo mes, a año, hour hora,
      hours hora, day día, days día, week semana, weeks semana, month mes, months mes`),
  events: codes(`mon lunes, tue martes, wed miércoles, thu jueves, fri viernes, sat sábados,
      sun domingos, MORN por la mañana, NOON al mediodía, AFT por la tarde, EVE al anochecer,
      NIGHT por la noche, HS antes de acostarse, WAKE al despertar, PHS después de dormir,
      C con las comidas, CM con el desayuno, CD con la comida del mediodía, CV con la cena,
      AC antes de las comidas, ACM antes del desayuno, ACD antes de la comida del mediodía,
      ACV antes de la cena, PC después de las comidas, PCM después del desayuno,
      PCD después de la comida del mediodía, PCV después de la cena,
      MORN.early temprano por la mañana, MORN.late al final de la mañana,
      EVE.early al final de la tarde, EVE.late entrada la noche`),
  schedules: codes(`QD 1 vez al día, BID 2 veces al día, TID 3 veces al día, QID 4 veces al día,
      QOD un día sí y otro no, AM por la mañana, PM por la tarde o por la noche, BED al acostarse,
      QHS al acostarse, WK 1 vez a la semana, MO 1 vez al mes`),
  routes: codes(`PO por la boca, 26643006 por la boca, IV en la vena, 47625008 en la vena,
      IM en el músculo, 78421000 en el músculo, SC bajo la piel, SQ bajo la piel,
      34206005 bajo la piel, SL bajo la lengua, 37839007 bajo la lengua, PR por el recto,
      37161004 por el recto, TD a través de la piel, 45890007 a través de la piel, TP uso tópico,
      6064005 uso tópico, IH por inhalación, 447694001 por inhalación`),
  times,
  some,
  every(n, period, unit) {
    if (period !== '1') return `${/^1?$/.test(n) ? '' : `${times(n)} `}cada ${some(period, unit)}`
    return n === '' ? `por ${unit}` : `${times(n)} ${PER[unit] ?? `por ${unit}`}`
  },
  written: (words) =>
    words.replaceAll(
      /(?<!\bat )\bonce\b/gi,
      ENGLISH.test(words) ? '$& [= 1 vez]' : '$& [en inglés, 1 vez; en español, 11]',
    ),
  bare: (dose) => `${dose} (no se anotó la unidad),`,
  on: (days) => `los ${days}`,
  at: (what) => (/^\d\d:\d\d/.test(what) ? `a las ${what}` : `a razón de ${what}`),
  over: (span) => `a lo largo de ${span}`,
  lasting: (span) => `durante ${span}`,
  count: (n) => `${n} dosis en total`,
  asNeeded: (reason) => (reason ? `solo si hace falta para ${reason}` : 'solo si hace falta'),
  limit: (amount) => `como máximo ${amount}`,
  next: '; después ',
  noDose: 'no se anotó la dosis',
  incomplete: 'incompleto: el mensaje original dice más',
  unknownSchedule: (code) => `con una pauta sin nombre (código ${code})`,
  none: 'no se anotó cómo usarlo',
  unnamedPart: 'un ingrediente sin nombre',
  endedWithStay: (day) => `Terminó al salir del hospital${day && ` el ${day}`}`,
  ofEndedStay: (day) =>
    `Se indicó en una estancia en el hospital que terminó${day && ` el ${day}`}`,
  ofStay: 'Se indicó para una estancia en el hospital, que puede haber terminado',
  dueToEnd: (day) => `Debía terminar el ${day}`,
  old: (day) => `Puede estar desactualizado: su última fecha es ${day}`,
  otherName: (name) => `Su texto dice «${name}»: confirme el medicamento y la dosis`,
  twoDrugs: 'Un registro nombra dos medicamentos',
  localCode: (code) => `Medicamento sin nombre (código local ${code})`,
  earlierList: (day) => `De la lista de una visita anterior (la última es del ${day})`,
  firstListed: (day) => `en la lista por primera vez el ${day}`,
  lastListed: (day) => `en la lista por última vez el ${day}`,
  forWard: 'Para uso en el hospital',
  lastKnown: (dose, about) => `última dosis conocida (${about}): ${dose}`,
  lastRegular: (dose, about) => `última dosis pautada (${about}): ${dose}`,
  besideOrder: ', junto a una orden de ',
  onWard: 'en el hospital',
  inStay: 'durante una estancia hospitalaria',
  perhapsOnWard: 'quizá en el hospital',
  givenOnce: 'una dosis administrada',
  noDoseHere: 'este registro no indica la dosis',
  productWords: {
    unt: 'unidades',
    actuat: 'pulsación',
    injection: 'inyección',
    'extended release oral tablet': 'tableta de liberación lenta',
    'extended release oral capsule': 'cápsula de liberación lenta',
    'oral tablet': 'tableta',
    'oral capsule': 'cápsula',
    'metered dose inhaler': 'inhalador',
    'injectable solution': 'inyección',
    'injectable suspension': 'inyección',
    'ophthalmic solution': 'gotas para los ojos',
    'transdermal system': 'parche',
  },
}
