"""The reports to Cloud Monitoring, on which the alerts depend."""
