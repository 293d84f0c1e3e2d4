import type * as en from '../merges.ts'

export const text: typeof en.text = {
  title: (place) => `Sus expedientes en ${place}`,
  unread: 'No pudimos consultar si un hospital unió expedientes suyos.',
  unheld: (places) =>
    `Hay otro expediente suyo en ${places}. Lo que usted comparte no lo incluye, y no puede verlo aquí. Si prohibió algo a alguien, esa persona no puede ver nada de ese expediente. Para agregarlo, pida al hospital una nueva invitación.`,
  undecided: (places) =>
    `En ${places} se unió al suyo otro expediente, que aún no se ha borrado. Se pide al personal que compruebe que es suyo y que luego lo borre.`,
  closedMeanwhile: 'Hasta entonces, nadie puede abrirlo.',
  question: (id) =>
    `El hospital cree que el expediente ${id} también es de usted. Alguien ya se inscribió con él. ¿Fue usted?`,
  ownNumber: (id) => `Este expediente tiene el número ${id}.`,
  agreed: 'Usted dijo que sí. Ahora entre con el otro expediente y diga que sí allí también.',
  agree: 'Sí, unirlos',
  decline: 'No, dejarlos separados',
  held: 'Tiene más de un expediente aquí. Firme una vez para que lo que comparte y lo que prohíbe sea igual en todos.',
  inherited: 'Si prohibió algo a alguien en un expediente, esa persona no puede ver nada del otro.',
  apply: 'Usar mis opciones en todos',
  applied: 'Sus opciones ya se aplican a estos expedientes.',
  kept: 'Su expediente se unió con otro y luego se separó. Las prohibiciones del otro aún impiden que algunas personas vean el de usted. En una emergencia, solo cuentan si usted había aceptado unirlos.',
  release: 'Quitar esas prohibiciones',
  history: 'Expedientes unidos',
  changes: {
    asked: 'Su hospital preguntó si otro expediente también es de usted.',
    merged: 'Su hospital unió dos expedientes suyos.',
    declined: 'Se rechazó o se retiró una solicitud para unir su expediente con otro.',
    unmerged: 'Su hospital separó dos expedientes que había unido.',
    released: 'Se quitaron las prohibiciones de un expediente separado.',
  },
}
