import type * as en from '../paper.ts'

export const text: typeof en.text = {
  titles: {
    consent: 'Usted decide compartir sus registros',
    refusal: 'Usted prohíbe el acceso a sus registros',
    stop: 'Usted deja de compartir',
    lift: 'Usted quita una prohibición o un límite',
    closeCurrent: 'Su decisión para una emergencia',
    openCurrent: 'Su decisión para una emergencia',
  },
  emergency: {
    optOut:
      'Nadie puede abrir sus registros con el acceso de emergencia. Es posible que los médicos no vean sus alergias ni sus medicamentos, ni siquiera para salvarle la vida.',
    noAllergies:
      'En una emergencia, las alergias delicadas y los demás registros delicados siguen cerrados.',
    R: 'En una emergencia, los médicos también pueden ver registros delicados, como los de salud mental. Los más privados siguen cerrados, incluso los medicamentos.',
    V: 'En una emergencia, los médicos pueden ver todos los registros delicados, incluso los más privados, como los de VIH o adicciones.',
    closeCurrent:
      'En una emergencia, los medicamentos delicados y un embarazo siguen cerrados, salvo que usted haya abierto los registros delicados.',
    openCurrent:
      'En una emergencia, los médicos pueden ver todos los medicamentos que toma ahora y por qué, y un embarazo actual. Esto puede revelar una enfermedad privada.',
  },
  ends: (terms) => `Esto dejará de aplicarse: «${terms}»`,
  affectsCare:
    'Esto también vale para el personal que le atiende. Podría no ver algo importante para su atención.',
  atOwnHospital:
    'Este hospital puede seguir usando estos registros en sus propios sistemas. El personal no puede imprimírselos en este mostrador mientras dure la prohibición.',
  closesAllergies:
    'Las alergias y los medicamentos delicados también quedarán cerrados en una emergencia.',
  refusalsWin: 'Sus otras prohibiciones siguen vigentes. Tienen prioridad sobre esta decisión.',
  atOnce: 'Se aplica en cuanto el personal lo registre.',
  afterApproval: 'Se aplica cuando lo apruebe un segundo responsable. Hasta entonces, nada cambia.',
  canChange: 'Puede cambiar de opinión en cualquier momento. Pídalo en el hospital.',
  born: (day) => `fecha de nacimiento: ${day}`,
  signature: 'Su firma y la fecha',
  witness: (name) => `Firma de ${name}, por el hospital`,

  history: 'Decisiones firmadas en papel',
  unread: 'No pudimos comprobar si hay decisiones firmadas en papel.',
  choices: {
    refusal: 'de prohibir el acceso',
    stop: 'de dejar de compartir',
    consent: 'de compartir registros',
    lift: 'de quitar una prohibición o un límite',
    closeCurrent: 'de mantener cerrados los medicamentos delicados y un embarazo en una emergencia',
    openCurrent: 'de mostrar todos los medicamentos actuales y un embarazo en una emergencia',
  },
  inEmergency: (choice) => `${choice} en una emergencia`,
  steps: {
    recorded: (who, choice) => `${who} registró la decisión que usted firmó ${choice}.`,
    proposed: (who, choice) =>
      `${who} registró la decisión que usted firmó ${choice}, para que la apruebe un segundo responsable.`,
    approved: (who, choice) => `${who} aprobó la decisión que usted firmó ${choice}.`,
    declined: (who, choice) => `${who} no aprobó la decisión que usted firmó ${choice}.`,
  },
}
