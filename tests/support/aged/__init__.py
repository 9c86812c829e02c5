"""The scenario `aged`: three years of data, and a steady writer."""
