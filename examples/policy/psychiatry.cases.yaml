cases:
  - name: a psychiatrist reads a restricted record
    principal: { role: physician, specialty: psychiatry, licence: active }
    resource: { level: R }
    expect: allow

  - name: a cardiologist does not
    principal: { role: physician, specialty: cardiology, licence: active }
    resource: { level: R }
    expect: deny
    rules: [restricted-only-for-psychiatrists]

  - name: a cardiologist reads a normal record
    principal: { role: physician, specialty: cardiology, licence: active }
    resource: { level: N }
    expect: allow

  - name: a cardiologist adds a restricted record
    principal: { role: physician, specialty: cardiology, licence: active }
    action: append
    resource: { level: R }
    expect: allow

  - name: a psychiatrist whose licence has lapsed reads nothing
    principal: { role: physician, specialty: psychiatry, licence: lapsed }
    expect: deny
    rules: [lapsed-licence]

  - name: a student cannot read another institution's records
    principal: { role: nurse, licence: active, employment: student, institution: 2 }
    resource: { custodian: 1 }
    expect: deny

  - name: a researcher cannot search by identifier
    principal: { role: researcher }
    action: search
    context: { purpose: HRESCH, field: identifier }
    expect: deny
