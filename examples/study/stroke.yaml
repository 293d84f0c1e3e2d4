name: stroke
title: Days from the first diagnosis of type 2 diabetes to a stroke
description: We learn how soon strokes follow a diagnosis of diabetes, over ten years.
sites: [1, 2, 3]
codeSets:
  - { name: diabetes, file: code-sets/type-2-diabetes.json }
  - name: stroke
    codes:
      - http://snomed.info/sct|230690007
      - http://snomed.info/sct|422504002
      - http://hl7.org/fhir/sid/icd-10-cm|I63
cohort:
  index: { event: diagnosis, codeSet: diabetes, pick: first }
  lacks:
    - { event: diagnosis, codeSet: stroke, window: { to: 0 } } # an earlier stroke
columns:
  - { name: age, kind: age }
  - { name: sex, kind: sex }
  - name: stroke
    kind: days
    event: diagnosis
    codeSet: stroke
    window: { to: 3660 }
    step: 30
