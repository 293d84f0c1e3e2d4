{{/* Fills the values that the files of `stele setup` decide. Every manifest calls it first. */}}
{{- define "stele.applySetup" -}}
{{- $values := .Values }}
{{- $setup := $values.setup | default dict }}
{{- if or $setup.site $setup.node $setup.custodian }}
{{- $site := $setup.site | default "" | fromYaml }}
{{- $node := $setup.node | default "" | fromYaml }}
{{- $custodian := $setup.custodian | default "" | fromYaml }}
{{- $urls := required "setup.site is required; pass --set-file setup.site=site.json" $site.urls }}
{{- $_ := required "setup.node is required; pass --set-file setup.node=config.yaml" $node.node | set $values.node "id" }}
{{- $_ = required "setup.custodian is required; pass --set-file setup.custodian=custodian.yaml" $custodian.member | set $values "member" }}
{{- $_ = set $values.node "hostname" (urlParse $urls.node).hostname }}
{{- $_ = set $values.gateway "portalUrl" $urls.portal }}
{{- $_ = set $values.gateway "fhirUrl" $urls.fhir }}

{{- $peers := printf "tcp://%s:%s" $values.node.hostname (base $site.address) }}
{{- range $name, $url := dict "peers" $peers "rpc" $urls.node "portal" $urls.portal "fhir" $urls.fhir }}
{{- $service := get $values.services $name }}
{{- $_ = set $service "host" (urlParse $url).hostname }}
{{- $_ = regexFind ":[0-9]+$" (urlParse $url).host | trimPrefix ":" | default 443 | int | set $service "port" }}
{{- end }}

{{- $own := dict "announce" (pick $urls "node") }}
{{- if $values.gateway.enabled }}{{ $_ = set $own.announce "portal" $urls.portal }}{{ end }}
{{- if ($custodian.rpcTls).ca }}
{{- $_ = required "setup.ca is required; pass --set-file setup.ca=tls/ca.pem" $setup.ca | set $values.files "ca.pem" }}
{{- $_ = merge $own (dict "rpcTls" (dict "ca" "ca.pem") "announce" (dict "ca" "ca.pem")) }}
{{- end }}
{{- $_ = merge $values.custodian.config $own }}
{{- if ($node.p2p).peers }}
{{- $_ = required "setup.peers is required; pass --set-file setup.peers=peers.json" $setup.peers | set $values.files "peers.json" }}
{{- $_ = merge $values.node.config (dict "p2p" (dict "peers" "peers.json")) }}
{{- end }}
{{- end }}
{{- end }}
