/** Model-labelled codes and names of implants and operations. */
import type { Topic } from './topics.ts'

/** Implants of which a patient has one at a time. The first that matches counts. */
export const SINGLE_IMPLANTS: readonly Topic[] = [
  {
    snomed: '72506001, 443325000',
    icd10: 'Z95810, Z4502',
    icd9: 'V4502, V5332',
    names: `defibrillator, desfibrilador, aicd, crt d, ^icd$, icd (in|implant[a-z]*|placement),
      (biventricular|chamber|subcutaneous|s p) icd`,
  },
  {
    snomed: '14106009, 441509002, 307280005',
    icd10: 'Z950, Z4501',
    icd9: 'V4501, V5331',
    names: 'pacemaker, marcapasos, [a-z]*schrittmacher, crt p, ppm in (situ|place), s p ppm',
  },
  { icd10: 'Z95811', icd9: 'V4321', names: 'lvad, heartmate, (ventricular|heart) assist' },
  { pcs: '06H0.D', names: '(ivc|vena caval?) filter' },
  { icd10: 'Z975', icd9: 'V4551', names: 'iud, intrauterine (contraceptive )?(device|system)' },
]

export const IMPLANT: Topic = {
  snomed: '40388003, 65818007, 25510005, 52734007, 609588000',
  icd10: 'Z95$, Z95[2-9], Z96, Z982',
  icd9: 'V422, V43[1-6], V450, V452',
  // Stents, new valves and joints, and the fixation of bones.
  pcs: '0[2-6BF]7..[4-7D-G], 02R[FGHJ], 0[RS]R, 0[PQ][HS]..[46]',
  names: `implant(s|ed|able|e|aa?t)?, (endo|bio)?prosthe(sis|tic), stents?, [a-z]*stimulator, loop recorder,
    stimulation (device|lead|pulse generator),
    (hip|knee|shoulder|joint|valve) replacement, (hemi)?arthroplasty, tav[ir], internal fixation,
    replacement of( [a-z]+){0,2} (hip|knee|shoulder|valve), (mechanical|artificial)( [a-z]+)? valve,
    artificial (hip|knee|heart), (ventriculo ?[a-z]+|vp|csf|portosystemic) shunt, aneurysm (clip|coil),
    port ?a ?cath, (venous|access) port, (intrathecal|baclofen) pump, intraocular lens,
    watchman device, mitraclip,
    (mechanical|tissue|s p) [am]vr, [a-z]*(endo|klappen)prothese, [a-z]*klappenersatz, protesis valvular`,
}
/** Words that turn an implant's name into something else, as in "external defibrillator". */
export const NOT_IMPLANTED: Topic = {
  names: `external(?! iliac), wearable, temporary, transcutaneous, wandering, (limb|leg|arm) prosthesis,
    prosthetic (limb|leg|arm), ^no, needs?, declined, refused, planned, programmer,
    causing abnormal, cause of abnormal, device implant and( or)? graft, graft implant, without stent,
    (peritoneal|endometriotic|tumou?r) implants?, ectopic( atrial)? pacemaker,
    ^[a-z]+ recommended$`,
}
export const EQUIPMENT: Topic = {
  names: `[a-z]*chair, walk(er|ing), rollator, cane, crutch(es)?, bed, commode, scooter, brace, splint,
    [a-z]*meter, monitor(ing)?, sensor, [a-z]*watch, [a-z]*phone, fitbit, tracker, scales?, cuff, app,
    software, analy[sz]er, machine, [a-z]*scope, nebuli[sz]er, inhaler, humidifier, ventilator, oxygen,
    [a-z]{1,2}pap, airway pressure, mask, hearing aids?, [a-z]*glasses, dentures?, dental, strips?, home,
    rolstoel, rollstuhl, silla de ruedas, fauteuil roulant, [a-z]*bril(le)?`,
}
/** Words of maintenance. They show that there is an implant, but name neither it nor an operation. */
export const UPKEEP: Topic = {
  names: 'check, interrogation, adjustment, (re)?programming, follow up',
}
export const REMOVAL: Topic = {
  names: 'remov(al|ed|e), explant(ed|ation)?, retrieval, retirada',
  unless: `(and|with) (replacement|(re)?insertion|(re)?implantation), exchange, leads?, electrodes?,
    battery, generator, cataract, attempted, failed`,
}

export const OPERATION: Topic = {
  snomed: '387713003, 234319005, 80146002, 38102005, 232717009, 236886002, 11466000, 70536003',
  // Open or by keyhole, and not only for a diagnosis.
  pcs: '0.[^J].[04F].[^X], 10D00',
  names: `[a-z]+(e[ck]tom(y|ia|ie)|otomy|ostomy|plasty|pexy|rrhaphy|desis), surgery, surgical procedure,
    operation, transplant(ation)?, amputation, resection, bypass, cabg, ca?esar[ei]an, c section,
    repair, excision, fusion, open reduction, reconstruction, anastomosis, laparoscop(y|ic), whipple,
    thoracoscopic, fundoplication, tubal ligation, ablation, cataract extraction, cirugia,
    operations on, incision of (brain|cerebral|heart|lung), (closure|reversal|takedown) of stoma,
    decompression, lysis of [a-z ]*adhesions, clipping of aneurysm, removal of both ovaries`,
  unless: `phlebotomy, episiotomy, diagnostic$, care, admission, assessment, planning, auxiliary,
    (pre|post) ?operative, dressing, laceration, discussion, discharge, transfer`,
}
/** Diagnoses that say that an operation was done. */
export const OPERATED: Topic = {
  icd10: 'Z89, Z90, Z93, Z94, Z951, Z98[01], Z9861, Z9884',
  icd9: 'V42, V44, V45[347], V458[126]',
  names: 'acquired absence, transplant (status|recipient), ^(post ?)?[a-z]+ectomy$',
}
