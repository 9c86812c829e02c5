"""Monitoring: the exporter, the rules and the notifications, with the real promtool and Alertmanager."""
