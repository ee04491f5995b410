/** The application under test: a node that calls and executes tasks, and records each step with a timestamp. */
package org.hatask.campaign.app;
